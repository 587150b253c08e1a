import { useState } from 'preact/hooks';
import { logPart, selectorOf } from '../../logql';
import { keysOn, setKeys } from '../keys';
import { Panel } from '../lines/linepanel';

// The examples begin with what is selected now, so that each runs as it stands.
const examples = (log: string, selector: string): [what: string, query: string][] => [
  ['Lines that contain a text', `${log} |= "timeout"`], ['Leave lines out', `${log} != "healthz"`], ['A regular expression', `${log} |~ "time(d )?out"`], ['Errors only', `${selector} | detected_level="error"`],
  ['Read fields, compare a number', `${selector} | json | status >= 500`], ['Durations and sizes have units', `${selector} | logfmt | took > 500ms`], ['Count by a field', `sum by (status) (count_over_time(${selector} | json [$__step]))`],
  ['How many different users', `approx_count_distinct(user, ${selector} | json [5m]) by ()`],
  ['Errors a second', `sum(rate(${selector} | detected_level="error" [5m]))`], ['Draw a number', `quantile_over_time(0.95, ${selector} | logfmt | unwrap duration(took) [5m]) by ()`],
];

const searches: [what: string, text: string][] = [
  ['All words, in any case, in the text or in attributes', 'timeout "connection reset"'], ['One of them, and without a word', 'timeout OR refused -healthz'],
  ['Levels, labels and fields', 'level=error service:pay* status>=500'],
];

const keys: [what: string, keys: string[]][] = [
  ['To the query', ['/']], ['Run, or open the line', ['↵']], ['Complete', ['Tab']], ['New line in the query', ['⇧ ↵']], ['Next line, previous line', ['J', 'K']], ['Trace of the line', ['T']], ['Fields', ['F']],
  ['Live', ['L']], ['Pause', ['Space']], ['Close', ['Esc']], ['This help', ['?']],
];

// openHelp shows the help from anywhere in the page.
export const helpWanted = 'logstore-help';
export const openHelp = () => dispatchEvent(new Event(helpWanted));

// Help says what one can write, with examples that a click runs, and which keys there are.
export function Help({ query, run, close }: { query: string; run: (query: string) => void; close: () => void }) {
  const [on, setOn] = useState(keysOn);
  const selector = selectorOf(query) || '{service_name=~".+"}', log = logPart(query) || selector;
  return (
    <Panel label="LogQL" title={<h2>LogQL</h2>} close={close}>
      <div class="help">
        <p class="quiet">The page writes the LogQL of a search into the bar, and that of every click.</p>
        <dl>{searches.map(([what, text]) => <div key={what}><dt>{what}</dt><dd><code>{text}</code></dd></div>)}</dl>
        <h3>LogQL: a click runs an example</h3>
        <dl>{examples(log, selector).map(([what, q]) => <div key={what}><dt>{what}</dt><dd><button onClick={() => run(q)}><code>{q}</code></button></dd></div>)}</dl>
        <h3>Keys</h3>
        <dl class="keys">{keys.map(([what, all]) => <div key={what}><dt>{what}</dt><dd>{all.map((k) => <kbd key={k}>{k}</kbd>)}</dd></div>)}</dl>
        <label><input type="checkbox" checked={on} onChange={() => { setKeys(!on); setOn(!on); }} /> Single letters are keys while nobody types</label>
      </div>
    </Panel>
  );
}
