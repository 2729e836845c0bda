/**
 * The doctor's findings: all of them on the overview, and the worst in a banner above the other views. The same reply
 * tells whether a test has moved the server's clock.
 */
import type { DoctorReport, Finding, Skipped } from '../../../doctor/report.js';
import { ApiError, ask, byId, el } from '../dom.js';
import * as format from '../format.js';

const REFRESH_MS = 10_000;

/** The overview shows it. It is not part of `main`, whose refresh would end a selection of its text. */
const panel = () => byId('findings');

/** Updates the banner and the panel for as long as a session lasts. */
export async function watchFindings(signal: AbortSignal) {
  signal.addEventListener('abort', () => {
    byId('banner').replaceChildren();
    panel().replaceChildren();
    showClock(0);
  });
  for (let shown = ''; !signal.aborted; await nextRound()) {
    const report = await ask('doctor').catch((error: Error) => error);
    if (signal.aborted) return;
    showClock(report instanceof Error ? 0 : report.clockAheadMs);
    const text = report instanceof Error ? '' : JSON.stringify({ ...report, clockAheadMs: 0 });
    if (report instanceof Error) {
      const hasExpired = report instanceof ApiError && report.status === 401;
      const reason = hasExpired ? 'The session has ended.' : report.message;
      byId('banner').replaceChildren(
        el('p', { class: 'warning' }, `Problems cannot be checked. ${reason}`),
      );
      panel().replaceChildren();
      if (hasExpired) return;
    } else if (text !== shown) show(report);
    shown = text;
  }
}

function showClock(aheadMs: number) {
  byId('clock').hidden = aheadMs < 1000;
  byId('clock').textContent =
    `The server's clock is ${format.duration(aheadMs / 1000)} ahead, because a test has advanced it. TTLs count from that time.`;
}

async function nextRound() {
  await new Promise((resolve) => setTimeout(resolve, REFRESH_MS));
  if (document.hidden)
    await new Promise((resolve) =>
      document.addEventListener('visibilitychange', resolve, { once: true }),
    );
}

function show({ findings, skipped, status, survival }: DoctorReport) {
  const problems = findings.filter(({ severity }) => severity !== 'notice');
  const notices = findings.slice(problems.length);
  byId('banner').replaceChildren(
    ...problems.slice(0, 1).map((worst) => banner(worst, problems.length - 1)),
  );
  const counts = [
    notices.length > 0 && `Notices: ${notices.length}.`,
    skipped.length > 0 && 'Some checks could not run.',
  ];
  const summary = counts.filter(Boolean).join(' ');
  const open = panel().querySelector('details')?.open === true;
  const verdict = status === 'unknown' ? 'Not all nodes could be checked' : 'No warnings';
  panel().replaceChildren(
    el(
      'div',
      { class: 'panel' },
      el('h2', {}, problems.length > 0 ? 'Problems' : verdict),
      survival && el('p', {}, survival),
      ...problems.map(findingItem),
      summary &&
        el(
          'details',
          { open },
          el('summary', {}, summary),
          ...notices.map(findingItem),
          ...skipped.map(skippedItem),
        ),
    ),
  );
}

function banner({ message, node, severity }: Finding, others: number) {
  const link = el(
    'a',
    { href: '#overview' },
    others > 0 ? `Details, and ${others} more` : 'Details',
  );
  return el(
    'p',
    { class: severity },
    el('b', {}, severity),
    ` ${message.includes(node) ? '' : `${node}: `}${message} `,
    link,
  );
}

function findingItem({ cure, id, message, node, page, severity }: Finding) {
  const parts = cure.split('`').map((part, i) => (i % 2 === 0 ? part : el('code', {}, part)));
  return el(
    'div',
    { class: `finding ${severity}` },
    el('p', {}, el('b', {}, severity), ` ${message}`),
    el('p', {}, ...parts),
    el('small', {}, [node, id, page].filter(Boolean).join(' · ')),
  );
}

function skippedItem({ checks, nodes, reason }: Skipped) {
  return el(
    'div',
    { class: 'finding' },
    el('p', {}, el('b', {}, 'not checked'), ` ${reason}`),
    el('small', {}, [...nodes, ...checks].filter(Boolean).join(' · ')),
  );
}
