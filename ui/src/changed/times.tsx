import { useState } from 'preact/hooks';
import { local } from '../time';
import { readTime, understood } from '../when';
import { type Compared, overlapProblem } from './open';

const ends = [
  ['from', 'Range from'],
  ['to', 'Range to'],
  ['otherFrom', 'Baseline from'],
  ['otherTo', 'Baseline to'],
] as const;

interface Props {
  asked: Compared;
  compare: (times: Compared) => void;
}

// TimesForm takes any two times to compare, in all forms that the time range understands.
export function TimesForm({ asked, compare }: Props) {
  const [texts, setTexts] = useState(() => ends.map(([end]) => local(asked[end])));
  // A time that was not edited keeps its fraction of a second, which it does not show.
  const times = ends.map(([end], i) =>
    texts[i] === local(asked[end]) ? asked[end] : (readTime(texts[i], i % 2 === 1)?.at ?? Number.NaN),
  );
  const [from, to, otherFrom, otherTo] = times;
  const tooShort = to - from < 1e3 || otherTo - otherFrom < 1e3 ? 'Each range must end after it starts.' : '';
  const problem = times.some(Number.isNaN) ? understood : tooShort || overlapProblem({ from, to, otherFrom, otherTo });
  const submit = (event: Event) => {
    event.preventDefault();
    if (!problem) compare({ query: asked.query, from, to, otherFrom, otherTo });
  };
  return (
    <form class="times" aria-label="Time ranges to compare" onSubmit={submit}>
      {ends.map(([end, label], i) => (
        <label key={end}>
          {label}
          <input
            value={texts[i]}
            aria-invalid={Number.isNaN(times[i])}
            onInput={(event) => setTexts(texts.with(i, event.currentTarget.value))}
          />
        </label>
      ))}
      <button type="submit" class="b primary" disabled={problem !== ''}>
        Compare
      </button>
      <p class="bad" role="status">
        {problem}
      </p>
    </form>
  );
}
