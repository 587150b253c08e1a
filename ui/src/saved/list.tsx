import { useState } from 'preact/hooks';
import { useFeatures } from '../features';
import { Icon } from '../icons/icon';
import { ago } from '../time';
import { forget, placeOf, type Saved, useSaved } from './saved';
import { deleteForTeam, useTeamQueries } from './team';

const whose = ({ team, saved_by, saved_at }: Saved) =>
  team ? `Saved for the team${saved_by ? ` by ${saved_by}` : ''} ${ago(saved_at ?? '')}` : 'Saved in this browser';

// SavedList has the queries of the team and those of this browser.
export function SavedList({ listClass, opened }: { listClass: string; opened?: () => void }) {
  const team = useTeamQueries(true);
  const all = [...team.queries, ...useSaved()];
  const mayManage = useFeatures()?.manage;
  const [error, setError] = useState('');
  const remove = (saved: Saved) => {
    setError('');
    if (!saved.team) forget(saved.name);
    else if (confirm(`Delete “${saved.name}” for the whole team?`)) {
      deleteForTeam(saved.name).catch((e) => setError(`Could not delete “${saved.name}”: ${e.message}`));
    }
  };
  return (
    <>
      {[...team.problems, error].filter(Boolean).map((problem) => (
        <p key={problem} class="none up" role="status">
          {problem}
        </p>
      ))}
      {all.length === 0 && (
        <p class="none quiet">No saved queries yet. Run a query, then choose the star, “Save or share”.</p>
      )}
      <ul class={listClass}>
        {all.map((saved) => (
          <li key={`${saved.team} ${saved.name}`}>
            <a href={placeOf(saved)} title={whose(saved)} onClick={opened}>
              <b class="cut">{saved.name}</b>
              <code class="cut">{saved.query}</code>
              <span class="quiet num">{saved.team ? 'team' : 'this browser'}</span>
            </a>
            {(!saved.team || mayManage) && (
              <button
                type="button"
                class="b tiny quiet"
                aria-label={`Delete ${saved.name}`}
                onClick={() => remove(saved)}
              >
                <Icon name="x" />
              </button>
            )}
          </li>
        ))}
      </ul>
    </>
  );
}
