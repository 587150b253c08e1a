// The link of an alert has the expression of its rule, which is drawn with the rule's window and threshold.
import type { Times } from '../api';
import { meaningOf } from '../saved/meaning';
import { chartable } from '../search/pipes';
import { searchOf } from '../search/refine';
import { loadSteps } from '../steps';
import { untilNow } from '../time';
import { amend, param } from '../url';

export async function loadRule(
  expr: string,
  group: string,
  times: Times & { step: number },
  tags: string,
  signal: AbortSignal,
) {
  const [start, end] = [times.start, untilNow(times).end].map(Math.round);
  const rule = await meaningOf(expr, signal, group);
  // The query bar gets the search that the rule was made of.
  const pipes = param('as') ? (await searchOf(rule.form.q, start, end, signal))?.pipes : undefined;
  if (chartable(pipes).length && rule.form.when !== 'silent' && !signal.aborted) {
    const column = pipes!.steps.flatMap((step) => step.columns).at(rule.op ? -1 : 0) ?? '';
    amend({ q: rule.form.q, rule: expr, tab: 'chart', column, as: '' });
  }
  const query = rule.watched;
  const answer = await loadSteps(query, { start, end }, times.step, tags, signal);
  return { rule, asked: query, query, answer, left: false };
}
