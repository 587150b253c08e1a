import { Icon, type IconName } from '../../icons/icon';
import { type Range, resolveRange } from '../../time';
import { type Move, moved } from './moves';

const buttons: [Move, IconName, string][] = [
  ['earlier', 'chevron-left', 'Earlier'],
  ['out', 'zoom-out', 'Zoom out'],
  ['later', 'chevron-right', 'Later'],
];

// TimeMoves are the buttons beside the time range.
export function TimeMoves({ range, onChange }: { range: Range; onChange: (range: Range) => void }) {
  const { start, end } = resolveRange(range);
  return (
    <span class="pair moves">
      {buttons.map(([move, icon, label]) => (
        <button
          key={move}
          type="button"
          class="b icon"
          aria-label={label}
          title={label}
          disabled={!(start < end) || (move === 'later' && (range.to === 'now' || end > Date.now()))}
          onClick={() => onChange(moved(range, move))}
        >
          <Icon name={icon} />
        </button>
      ))}
    </span>
  );
}
