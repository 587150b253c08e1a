// The rule that the store makes of the form of an alert, and the values that it would have had.
import { useEffect, useState } from 'preact/hooks';
import { json, type LokiError, ns, type Series } from '../api';
import { isMetric, withVariables } from '../logql';
import { type Search, searchOf } from '../search/refine';
import { niceStep } from '../time';
import { type Form, loadValues, type Meaning, rulePath } from './meaning';
import { compares, mayGroup, proposeThreshold } from './rule';

interface Preview {
  // of is the input that this is the preview of.
  of: Form;
  start: number;
  // rule is missing if the store has refused the input.
  rule?: Meaning;
  search?: Search | null;
  // onlyFiring is set if the series lack the values at which the rule does not fire.
  chart?: { series: Series[]; warnings: string[]; step: number; onlyFiring: boolean };
  error?: string;
}

export const hasWhere = (search?: Search | null) => search?.pipes?.steps.some(({ text }) => text.startsWith('where'));

// draft asks for the rule of a form. A list of no labels is sent as a comma, since an empty parameter is left out.
export const draft = (form: Form, more = {}, signal?: AbortSignal) =>
  json<Meaning>(rulePath, { ...form, by: form.by && `${form.by},`, ...more }, signal);

// usePreview runs the query of a rule, and again after a pause in typing. expr is that of the rule that is edited.
export function usePreview(input: Form, expr: string | undefined, start: number, end: number, step: number) {
  const [preview, set] = useState<Preview>();
  useEffect(() => {
    const stop = new AbortController();
    const next: Preview = { of: input, start };
    const ask = (form: Form) => draft(form, { expr, start: ns(start), end: ns(end) }, stop.signal);
    const run = async () => {
      const metric = isMetric(input.q);
      const q = metric ? withVariables(input.q, '5m', 'step|auto|interval|range') : input.q.trim();
      const { window, when } = input;
      const same = preview?.of.q === input.q && preview.of.when === when && preview.of.window === window;
      const known = same ? preview : undefined;
      next.search = known?.search ?? (await searchOf(q, start, end, stop.signal));
      const by = !metric && mayGroup(when) ? (input.by ?? known?.rule?.form.by) : undefined;
      const rule = await ask(hasWhere(next.search) ? { q, window } : { ...input, q, by });
      next.rule = rule;
      const load = async (query: string, step: number) => {
        const { series, warnings } = await loadValues(rule, query, { start, end, step }, stop.signal);
        return { series, warnings, step, onlyFiring: query !== rule.watched };
      };
      // The store refuses too many steps times groups. Longer steps may fit, or else the groups that fire.
      const orLess = (query: string) => (error: LokiError) =>
        error.status === 400 ? load(query, Math.max(60e3, niceStep(end - start, 500))) : Promise.reject(error);
      next.chart =
        (known?.start === start && known.rule?.watched === rule.watched && !known.chart?.onlyFiring && known.chart) ||
        (await load(rule.watched, step).catch(orLess(rule.watched)).catch(orLess(rule.expr)));
      const { series } = next.chart;
      if (input.threshold !== undefined || !compares(rule.form.when)) return;
      const values = series.flatMap((s) => s.values.map(([, v]) => Number(v)));
      const threshold = proposeThreshold(rule, values, (series.length * (end - start)) / next.chart.step);
      next.rule = await ask({ ...rule.form, threshold });
    };
    const update = async () => {
      await run().catch((error) => {
        next.error = error.message;
      });
      if (!stop.signal.aborted) set(next);
    };
    const timer = setTimeout(() => input.q.trim() && update(), preview && preview.of.when === input.when ? 400 : 0);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [input]);
  return preview;
}
