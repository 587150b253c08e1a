// Which services the first page lists, and in which order. The address holds both.
import { Icon } from '../icons/icon';
import { setSort, sortOf } from '../sort';
import { amend, param } from '../url';
import type { Overview, Service } from './services';

const inSeconds: Record<string, number> = { s: 1, ms: 1e-3, us: 1e-6, ns: 1e-9 };

// A service whose number is unknown has NaN, and comes last in both directions.
const orders: Record<string, [text: string, key: (service: Service, steps: Overview) => number | string]> = {
  rise: ['Problems', (s) => s.rank],
  service: ['Name', (s) => s.name],
  rate: ['Rate', (s) => s.lines.sum],
  growth: ['Rate change', ({ lines }, seen) => lines.sum / seen.covered - lines.before / seen.coveredBefore],
  errors: ['Errors', (s) => (s.errorsUnknown ? Number.NaN : s.errors.sum)],
  p95: ['Last p95', ({ latency: l }) => (l?.last ? l.last.p95 * (inSeconds[l.unit ?? ''] ?? Number.NaN) : Number.NaN)],
  volume: ['Volume', (s) => s.bytes],
};

export const serviceSort = () => sortOf(Object.keys(orders), 'rise');

const byName = new Intl.Collator(undefined, { numeric: true }).compare;

// hasLeft tells whether a service has no lines in either range. It comes last in any order.
const hasLeft = ({ lines }: Service) => !lines.sum && !lines.before;

// chosen filters and sorts the services. A name must contain each word of the filter, and no word behind a minus.
export function chosen(services: Service[], steps: Overview): Service[] {
  const words = param('filter').toLowerCase().split(/\s+/);
  const matches = (name: string) =>
    words.every((word) => (word[0] === '-' ? word === '-' || !name.includes(word.slice(1)) : name.includes(word)));

  const { by, down } = serviceSort();
  const [, key] = orders[by];
  return services
    .filter((service) => matches(service.name.toLowerCase()))
    .sort((a, b) => {
      const [x, y] = [key(a, steps), key(b, steps)];
      const unknown = Number(Number.isNaN(x)) - Number(Number.isNaN(y));
      const order = typeof x === 'string' ? byName(x, y as string) : x - (y as number);
      return (
        Number(hasLeft(a)) - Number(hasLeft(b)) ||
        unknown ||
        order * (down ? -1 : 1) ||
        b.errors.sum - a.errors.sum ||
        b.bytes - a.bytes
      );
    });
}

// Choose has the filter and the choice of the order, which also offers the columns that a narrow table hides.
export function Choose({ matching, all }: { matching: number; all: number }) {
  return (
    <div class="choose">
      <label class="find" title="Type part of a name. Use -word to exclude names">
        <Icon name="list-filter" />
        <input
          type="search"
          aria-label="Filter services"
          placeholder="Filter services"
          autocomplete="off"
          spellcheck={false}
          value={param('filter')}
          onInput={(e) => amend({ filter: e.currentTarget.value })}
        />
        <span class="quiet num" role="status">
          {matching < all ? `${matching} of ${all}` : all}
        </span>
      </label>
      <label class="quiet" for="order">
        Sort by
      </label>
      <select
        id="order"
        class="cmp"
        value={serviceSort().by}
        onChange={({ currentTarget: { value } }) => setSort(value, value !== 'service')}
      >
        {Object.entries(orders).map(([id, [text]]) => (
          <option key={id} value={id}>
            {text}
          </option>
        ))}
      </select>
    </div>
  );
}
