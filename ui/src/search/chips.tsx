import { useState } from 'preact/hooks';
import type { Column } from '../api';
import { Icon } from '../icons/icon';
import { isPipe, type Search, withoutTerm } from './refine';
import './chips.css';

interface Props {
  search: Search;
  // suggests is false while an empty result offers the suggestions, with their counts.
  suggests: boolean;
  // columns are those of the search's table, if it has one.
  columns: Column[];
  run: (text: string) => void;
}

// Chips stands below the query bar while it holds a search. It has the terms, what the store assumed, and the LogQL.
export function Chips({ search: { terms, notes, suggestions, logql, staged }, columns, suggests, run }: Props) {
  const [open, setOpen] = useState(false);
  const filters = [...new Set(terms)].filter((term) => !staged && !isPipe(term));
  const queries = columns.length ? columns : [{ name: '', logql }];
  return (
    <section class="chips" aria-label="Search filters">
      <ul>
        {filters.map((term) => (
          <li key={term} class={/^(-|NOT )/.test(term) ? 'not' : ''}>
            <code class="cut" title={term}>
              {term}
            </code>
            <button
              type="button"
              class="b tiny quiet"
              aria-label={`Remove ${term}`}
              title="Remove filter"
              onClick={() => run(withoutTerm(terms, term))}
            >
              <Icon name="x" />
            </button>
          </li>
        ))}
      </ul>
      <button type="button" class="b quiet" aria-expanded={open} onClick={() => setOpen(!open)}>
        {open ? 'Hide' : 'Show'} LogQL
      </button>
      {queries.map(
        ({ name, logql }) =>
          open &&
          logql && (
            <div class="logql" key={name}>
              {name && <b>{name}</b>}
              <code>{logql}</code>
              <button type="button" class="b" onClick={() => run(logql)}>
                Edit as LogQL
              </button>
            </div>
          ),
      )}
      {notes.map((note) => (
        <p key={note} role="status">
          <Icon name="info" />
          {note}
        </p>
      ))}
      {suggests &&
        suggestions.map((suggestion) => (
          <p key={suggestion}>
            <Icon name="info" />
            <span>
              Did you mean{' '}
              <button type="button" class="link mono" onClick={() => run(suggestion)}>
                {suggestion}
              </button>
              ?
            </span>
          </p>
        ))}
    </section>
  );
}
