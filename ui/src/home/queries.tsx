// Saved and recent queries on the first page.
import { useState } from 'preact/hooks';
import { later } from '../later';
import { isMetric } from '../logql';
import { SavedList } from '../saved/list';
import { type Saved, useSaved } from '../saved/saved';
import { useTeamQueries } from '../saved/team';
import { clockText } from '../span';
import { loadHistory } from '../store';
import type { Range } from '../time';
import { address } from '../url';
import type { PanelProps } from './panel';
import { inScope } from './scope';

const Panel = later(() => import('./panel').then((m) => m.Panel));

// mostCharts bounds the queries of a refresh until the user asks for all charts.
const mostCharts = 9;

// scoped narrows a saved query to the scope, and also the rule of an alert's chart.
const scoped = ({ query, view, ...saved }: Saved): Saved => ({
  ...saved,
  query: inScope(query),
  view: view?.rule ? { ...view, rule: inScope(view.rule) } : view,
});

// Charts draws the saved metric queries, those of the team first, in the time range of the page.
export function Charts(props: Omit<PanelProps, 'saved'>) {
  const [most, setMost] = useState(mostCharts);
  const metrics = [...useTeamQueries(false).queries, ...useSaved()].filter(
    (saved) => isMetric(saved.query) || (saved.view?.tab === 'chart' && /\|\s+(stats|top)\s/i.test(saved.query)),
  );
  if (!metrics.length) return null;
  return (
    <section>
      <header>
        <h2>Charts</h2>
        <p class="quiet">saved metric queries</p>
        {metrics.length > most && (
          <button type="button" class="b quiet" onClick={() => setMost(Infinity)}>
            Show all {metrics.length}
          </button>
        )}
      </header>
      <ul class="panels">
        {/* A chart of another range or scope begins empty. */}
        {metrics.slice(0, most).map((saved) => (
          <Panel
            key={`${saved.team} ${saved.name} ${props.range.from} ${props.range.to} ${inScope(saved.query)}`}
            saved={scoped(saved)}
            {...props}
          />
        ))}
      </ul>
    </section>
  );
}

export function Queries({ range }: { range: Range }) {
  const [past] = useState(() => loadHistory().slice(0, 6));
  return (
    <div class="two">
      <section>
        <header>
          <h2>Saved queries</h2>
          <p class="quiet">metric queries appear as charts</p>
        </header>
        <SavedList listClass="list" />
      </section>
      <section>
        <header>
          <h2>Recent queries</h2>
          <p class="quiet">in this browser</p>
        </header>
        <ul class="list">
          {past.map(({ query, at }) => (
            <li key={query}>
              <a href={address('explore', { q: inScope(query), ...range })}>
                <code class="cut">{query}</code>
                <time class="quiet num">{clockText(at)}</time>
              </a>
            </li>
          ))}
        </ul>
      </section>
    </div>
  );
}
