// The fields and labels of an open line. The fields of JSON are a tree with the names that the line has.
import { useMemo, useState } from 'preact/hooks';
import type { Entry } from '../../api';
import { Icon, type IconName } from '../../icons/icon';
import { quote } from '../../logql';
import { Name } from '../../parts';
import { count } from '../../units';
import { type Acts, counting, valueChoices } from '../fields/choices';
import { titleOf, type Value, valuesOf } from '../fields/clicks';
import { fieldsIn, fieldsOf, isSpelled, type Node, searched } from '../fields/fields';
import type { Choice } from '../menu';
import { plain } from './ansi';
import { LineText } from './linetext';
import type { Find } from './matches';
import { meaningOf, own, saidBy } from './message';

// Item is a row of the table. It has no `field` if it is an object or array, or if no filter finds its value.
interface Item {
  key: string;
  depth: number;
  text: string;
  field?: Value;
  opens?: boolean;
}

const flat = (field: Value): Item => ({ key: titleOf(field), depth: 0, text: field.value, field });

const plainItem = ({ key, depth, value, opens, size }: Node): Item =>
  opens
    ? { key, depth, text: opens === '[' ? `[${size}]` : `{${size}}`, opens: size > 0 }
    : { key, depth, text: value ?? 'null' };

// wrappedItems lists the fields of a wrapped line, as a tree if it is JSON. No parser of LogQL finds them.
function wrappedItems(entry: Entry, all: Value[]): Item[] {
  const { wrappedPairs = {}, meaning } = entry.meta;
  const { nodes } = fieldsOf(meaning?.wrapped ?? '');
  const keyOf = (name: string) => name.replace(/_extracted$/, '');
  const isWrapped = (v: Value) => [v.name, keyOf(v.name), v.path ?? ''].some((n) => wrappedPairs[n] === v.value);
  const fields = all.filter((v) => v.stage && isWrapped(v));
  if (!nodes.length) return fields.map(flat);
  return nodes.map((node) => {
    const { name, path, each, value } = node;
    const field = all.find((v) => v.value === value && (keyOf(v.name) === name || v.path === path));
    const byPath = value && (each || (field?.name === name && field.stage));
    return { ...plainItem(node), field: byPath ? { ...searched(path), value, from: 'json' } : field };
  });
}

// itemsOf lists the fields of an entry, and its labels.
export function itemsOf(entry: Entry): Record<'Fields' | 'Labels', Item[]> {
  const { nodes, values, arrays } = fieldsIn(entry);
  const all = valuesOf(entry);
  const outer = nodes.map((node): Item => {
    const { name, path, each, value, opens } = node;
    const item = plainItem(node);
    if (opens) return item;
    if (value && !each && isSpelled(path)) return { ...item, field: { ...searched(path), value, from: 'json' } };
    if (value === null || (!each && values.get(name) !== value)) return item;
    // A label or attribute of this name stands for the field if it has the same value.
    const taken = all.find((v) => v.name === name && (v.from === 'label' || v.from === 'metadata'));
    if (taken?.value === value) return { ...item, field: taken };
    const stage = each && `| json ${name}=${quote(each)}`;
    const names = taken ? { name: `${name}_extracted` } : { name, path };
    return { ...item, field: { ...names, value, from: 'json', stage } };
  });
  const tree = [...wrappedItems(entry, all), ...outer];
  const inTree = new Set(tree.map(({ field }) => `${field?.name}=${field?.value}`));
  // The record's own attributes come before those of its process. What the header of the panel says already comes last.
  const inRow = new Set(saidBy(entry)?.rest.map(([name]) => name));
  const place = ({ name, from }: Value) => {
    if (own.test(name)) return 3;
    if (name === meaningOf(entry).exception?.stack_field) return 1; // It may fill many screens.
    return from === 'metadata' && !inRow.has(name) ? 2 : 0;
  };
  const others = all
    .filter((v) => v.from !== 'label' && !inTree.has(`${v.name}=${v.value}`))
    .filter((v) => v.from !== 'json')
    .filter((v) => v.from !== 'parsed' || !arrays.has(v.name))
    .sort((a, b) => place(a) - place(b));
  return { Fields: [...tree, ...others.map(flat)], Labels: all.filter((v) => v.from === 'label').map(flat) };
}

export type Offer = (anchor: Element, title: string, choices: Choice[]) => void;

interface Props {
  entry: Entry;
  acts: Acts;
  find: Find;
  offer: Offer;
}

const most = 100; // rows of a table, until the user asks for all

export function Values(props: Props) {
  const { entry } = props;
  const tables = useMemo(() => Object.entries(itemsOf(entry)), [entry]);
  return tables.map(([title, items]) => <Table key={title + entry.id} title={title} items={items} {...props} />);
}

// Table shows items. An object or array of many values begins collapsed, unless the query matched in it.
function Table({ title, items, ...props }: Props & { title: string; items: Item[] }) {
  const [all, setAll] = useState(false);
  const [toggled, setToggled] = useState<Record<number, boolean>>({});
  const rows = [];
  for (let i = 0; i < items.length && (all || rows.length <= most); i++) {
    const at = i;
    const { key, depth, text, field, opens } = items[i];
    let end = i + 1;
    while (items[end]?.depth > depth) end++;
    const open = toggled[i] ?? (end - i < 30 || items.slice(i, end).some((item) => props.find(item.text).length));
    if (!open) i = end - 1;
    const name = <Name>{plain(key || '""')}</Name>;
    rows.push(
      <tr key={at}>
        <th scope="row" title={field?.path ?? key} style={{ paddingLeft: `${Math.min(depth, 6) * 12}px` }}>
          {opens ? (
            <button type="button" aria-expanded={open} onClick={() => setToggled({ ...toggled, [at]: !open })}>
              {name}
              <Icon name="chevron-right" />
            </button>
          ) : (
            name
          )}
        </th>
        {field ? <Cell field={field} {...props} /> : <td class="mono quiet">{plain(text)}</td>}
      </tr>,
    );
  }
  if (!rows.length) return null;
  return (
    <section aria-label={title}>
      <h3>{title}</h3>
      <table>
        <tbody>{all ? rows : rows.slice(0, most)}</tbody>
      </table>
      {!all && rows.length > most && (
        <button type="button" class="b quiet" onClick={() => setAll(true)}>
          Show all {count(items.length)}
        </button>
      )}
    </section>
  );
}

function Cell({ field, entry, acts, find, offer }: Props & { field: Value }) {
  const { name, path = name, value } = field;
  const text = plain(value) || '""';
  const button = (icon: IconName, title: string, label: string, run: () => void, more = {}) => (
    <button type="button" class="b tiny quiet" title={title} aria-label={label} onClick={run} {...more}>
      <Icon name={icon} />
    </button>
  );
  const filter = (icon: IconName, title: string, op: '=' | '!=') =>
    button(icon, title, `Filter ${path}${op}${value}`, () => acts.filter(op, field), {
      'data-adds': acts.adds(op, field),
    });
  return (
    <td class="value">
      <button
        type="button"
        aria-haspopup="menu"
        title="Filter, count or chart"
        onClick={(e) => offer(e.currentTarget, path, valueChoices(entry, field, acts))}
      >
        <LineText text={text} styled={[]} hits={find(text)} />
      </button>
      <span class="acts">
        {filter('equal', 'Filter for value', '=')}
        {filter('equal-not', 'Filter out value', '!=')}
        {button('columns-3', 'Toggle column', `Column ${path}`, () => acts.column(titleOf(field)), {
          'aria-pressed': acts.columns.includes(titleOf(field)),
        })}
        {button('chart-column', `Count by ${path} over time`, `Count by ${path}`, () =>
          counting(entry, field, acts).act(),
        )}
      </span>
    </td>
  );
}
