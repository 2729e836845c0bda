# Publishes the tagged version. docs/releasing.md says what the repository needs for that.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  pack:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: The tag is the version of the package, and CHANGELOG.md has its heading
        run: |
          version=$(node --print "require('./package.json').version")
          test "$GITHUB_REF_NAME" = "v$version"
          grep --fixed-strings --line-regexp "## $version" CHANGELOG.md
      # npm accepts a provenance statement only for the repository that package.json names.
      - run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm ci --ignore-scripts
      - run: npm pack
      - uses: actions/upload-artifact@v7
        with:
          name: package
          path: respd-*.tgz
          if-no-files-found: error

  test:
    needs: pack
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci --ignore-scripts
      - uses: actions/download-artifact@v8
        with:
          name: package
      - run: node scripts/smoke-test.mjs respd-*.tgz
        shell: bash

  image:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - run: docker build --tag respd --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
      - run: docker run --detach --name respd respd
      - run: timeout 60 sh -c 'until docker exec respd redis-cli PING | grep PONG; do sleep 1; done'
      - run: docker save --output image.tar respd
      - uses: actions/upload-artifact@v7
        with:
          name: image
          path: image.tar

  publish-package:
    needs: [test, image]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          registry-url: https://registry.npmjs.org
      - uses: actions/download-artifact@v8
        with:
          name: package
      # The token is for the first version. Afterwards, trusted publishing can replace it.
      - run: npm publish ./respd-*.tgz --provenance --access public
        env:
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}

  # A job of its own, so that it can be repeated although npm takes each version only once.
  publish-image:
    needs: publish-package
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: image
      - run: docker load --input image.tar
      - run: echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
        env:
          TOKEN: ${{ secrets.GITHUB_TOKEN }}
      - name: Push the version's tag, and latest
        run: |
          for tag in "${GITHUB_REF_NAME#v}" latest; do
            docker tag respd "ghcr.io/${GITHUB_REPOSITORY,,}:$tag"
            docker push "ghcr.io/${GITHUB_REPOSITORY,,}:$tag"
          done
