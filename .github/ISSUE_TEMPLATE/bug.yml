name: Bug report
description: A wrong reply, lost data, a crash, or something that works with Redis or an earlier respd
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Report a vulnerability privately, as SECURITY.md describes. Remove passwords and private data from what you paste here.
  - type: textarea
    id: steps
    attributes:
      label: What did you do, and what happened?
      description: The commands or the smallest program that shows it, with the names and versions of its libraries.
    validations:
      required: true
  - type: textarea
    id: expected
    attributes:
      label: What did you expect?
      description: If you have tried it, say what Redis or an earlier respd does.
    validations:
      required: true
  - type: input
    id: versions
    attributes:
      label: Versions
      description: The output of `respd --version` and `node --version`, and your operating system.
    validations:
      required: true
  - type: textarea
    id: doctor
    attributes:
      label: The doctor's output
      description: Run `respd doctor HOST:PORT` against the server, if it is still running.
      render: text
  - type: textarea
    id: setup
    attributes:
      label: Configuration and server log
      description: The directives or options that you have set, and the server log around the problem.
      render: text
