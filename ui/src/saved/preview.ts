// The rule that the store makes of the form of an alert, and the values that it would have had.
import { useEffect, useState } from 'preact/hooks';
import { json, ns, type Series, type Times } from '../api';
import { instant } from '../explore/table/groups';
import { isMetric, withVariables } from '../logql';
import { type Search, searchOf } from '../search/refine';
import { niceStep } from '../time';
import { type Form, loadValues, type Meaning, rulePath } from './meaning';
import { compares, endingWith, mayGroup, proposeThreshold } from './rule';

interface Preview {
  // of is the input that this is the preview of.
  of: Form;
  // rule is missing if the store has refused the input.
  rule?: Meaning;
  search?: Search | null;
  series?: Series[];
  // step is that of the series.
  step: number;
  // onlyFiring is set if the series lack the values at which the rule does not fire.
  onlyFiring?: boolean;
  error?: string;
}

export const hasWhere = (search?: Search | null) => search?.pipes?.steps.some(({ text }) => text.startsWith('where'));

// draft asks for the rule of a form. A list of no labels is sent as a comma, since an empty parameter is left out.
export const draft = (form: Form, more = {}, signal?: AbortSignal) =>
  json<Meaning>(rulePath, { ...form, by: form.by && `${form.by},`, ...more }, signal);

// valuesUntilEnd adds the value at the end of the range, since the ruler may have run after the last whole step.
async function valuesUntilEnd(rule: Meaning, query: string, times: Times & { step: number }, signal: AbortSignal) {
  const { end, step } = times;
  const steps = loadValues(rule, query, times, signal);
  // The age of a silent group needs no second query over its long window.
  if (end % step === 0 || rule.form.when === 'silent') return (await steps).series;
  // The ruler may wait for late lines, without which the newest count is low.
  const mayLookLow = rule.op?.[0] === '<' && end - (end % step) + step > Date.now();
  const [{ series }, newest] = await Promise.all([steps, mayLookLow ? undefined : instant(query, times, signal)]);
  if (newest && newest.data.resultType !== 'vector') return series;
  const last = newest?.data.result.map(({ metric, value }): Series => ({ metric, values: [value] }));
  return endingWith(series, last ?? [], end);
}

// usePreview runs the query of a rule, and again after a pause in typing. expr is that of the rule that is edited.
export function usePreview(input: Form, expr: string | undefined, start: number, end: number, step: number) {
  const [preview, set] = useState<Preview>();
  useEffect(() => {
    const stop = new AbortController();
    const next: Preview = { of: input, step };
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
      const load = (query: string): Promise<Series[]> =>
        valuesUntilEnd(rule, query, { start, end, step: next.step }, stop.signal).catch((error) => {
          // The memory of a query grows with its groups times its steps.
          const longer = Math.max(60e3, niceStep(end - start, 500));
          if (!/memory/.test(error.message) || next.step >= longer) throw error;
          next.step = longer;
          return load(query);
        });
      const loaded = known?.rule?.watched === rule.watched && !known.onlyFiring && known.series;
      if (loaded) next.step = known.step;
      // If there are too many groups to draw, those that fire may still be few.
      const series: Series[] =
        loaded ||
        (await load(rule.watched).catch((error) => {
          next.onlyFiring = /number of series/.test(error.message);
          return next.onlyFiring ? load(rule.expr) : Promise.reject(error);
        }));
      next.series = series;
      if (input.threshold !== undefined || !compares(rule.form.when)) return;
      const values = series.flatMap((s) => s.values.map(([, v]) => Number(v)));
      const threshold = proposeThreshold(rule, values, (series.length * (end - start)) / next.step);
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
