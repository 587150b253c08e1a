import { useState } from 'preact/hooks';
import { onlyErrors } from '../../level';
import { logPart, selectorOf } from '../../logql';
import { isSearch } from '../../search/terms';
import { keysOn, setKeys } from '../keys';
import { Panel } from '../lines/linepanel';

// The examples begin with what is selected now, so that each runs as it stands.
const examples = (log: string, selector: string): [what: string, query: string][] => [
  ['Lines that contain a string', `${log} |= "timeout"`], ['Exclude lines', `${log} != "healthz"`], ['A regular expression', `${log} |~ "time(d )?out"`], ['Errors only', `${selector} ${onlyErrors}`],
  ['Parse fields and compare a number', `${selector} | json | status >= 500`], ['Durations and sizes have units', `${selector} | logfmt | took > 500ms`], ['Count by a field', `sum by (status) (count_over_time(${selector} | json [$__step]))`],
  ['Count distinct users', `approx_count_distinct(user, ${selector} | json [5m]) by ()`],
  ['Errors per second', `sum(rate(${selector} ${onlyErrors} [5m]))`], ['Chart a percentile', `quantile_over_time(0.95, ${selector} | logfmt | unwrap duration(took) [5m]) by ()`],
];

const searches: [what: string, text: string][] = [
  ['Words and phrases, in any case, also in attributes', 'timeout "connection reset" Key*'], ['Either word; exclude a word', 'timeout OR refused -healthz'],
  ['Services, levels and fields', 'service:pay* level>=error user:*'], ['Lists and ranges', 'status:(502 OR 404) bytes:[100 TO 999]'], ['Numbers and durations', 'status>=500 duration>1.5s'],
  ['Nested fields and arrays', 'http.status:5xx items.sku:A-30'],
];

const tables: [what: string, text: string][] = [
  ['The share of errors', '* | stats count(), share(level>=error) by service'], ['Latency by route', 'route:* | stats p95(duration) as slow by route | sort slow desc'], ['A distribution', '* | histogram duration'],
  ['Errors per hour', 'level>=error | stats count() by _time:1h'], ['A field cut out of text', 'user | regexp `user (?P<name>\\w+)` | where name!=root | top name'], ['Lines as a table', '* | fields _time, service, _msg'],
  ['The ten slowest requests', '* | sort duration desc | limit 10'], ['All lines of the failed requests', '*:in(level>=error | fields request_id, trace_id)'],
];

const keys: [what: string, keys: string[]][] = [
  ['Focus the query bar', ['/']], ['Run the query, or open the line', ['↵']], ['Autocomplete', ['Tab']], ['New line in the query', ['⇧ ↵']], ['Next line, previous line', ['J', 'K']], ['Show the trace', ['T']], ['Find a field', ['F']],
  ['Live tail', ['L']], ['Pause the tail', ['Space']], ['Close', ['Esc']], ['Help', ['?']],
];

// Help says what one can write, with examples that a click runs, and which keys there are.
export function Help({ query, run, close }: { query: string; run: (query: string) => void; close: () => void }) {
  const [on, setOn] = useState(keysOn);
  const selector = selectorOf(query) || '{service_name=~".+"}', log = (!isSearch(query) && logPart(query)) || selector;
  return (
    <Panel label="Query help" title={<h2>Query help</h2>} close={close}>
      <div class="help">
        <p class="quiet">Type a search or LogQL. Pipes can follow either, and a click on a value adds a filter. Click an example to run it.</p>
        {Object.entries({ Search: searches, 'Tables and pipes': tables, LogQL: examples(log, selector) }).map(([title, all]) => [
          <h3 key={title}>{title}</h3>,
          <dl key={`${title} list`}>{all.map(([what, q]) => <div key={what}><dt>{what}</dt><dd><button onClick={() => run(q)}><code>{q}</code></button></dd></div>)}</dl>,
        ])}
        <h3>Keyboard shortcuts</h3>
        <dl class="keys">{keys.map(([what, all]) => <div key={what}><dt>{what}</dt><dd>{all.map((k) => <kbd key={k}>{k}</kbd>)}</dd></div>)}</dl>
        <label><input type="checkbox" checked={on} onChange={() => { setKeys(!on); setOn(!on); }} /> Enable single-key shortcuts</label>
      </div>
    </Panel>
  );
}
