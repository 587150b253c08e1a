// "Did you mean": the query that a query without results probably stands for.
import type { SyntaxNode } from '@lezer/common';
import { labelValues } from '../api';
import { conversion, parserStage } from '../explore/fields/clicks';
import { levels } from '../level';
import { parse, quote, selectorOf } from '../logql';
import { aliasesOf } from './compile';
import { nearest } from './nearest';
import { type Field, type Labels, loadLabels, loadSchema, type Scope } from './schema';

// Suggestion is a corrected query, and the parts of it that are new.
export interface Suggestion {
  query: string;
  changes: string[];
}

// Use is a place where a query names a label or a field.
interface Use {
  node: SyntaxNode;
  name: SyntaxNode;
  // value is the string that the name must be equal to.
  value: SyntaxNode | null;
  // stage is null within the selector.
  stage: SyntaxNode | null;
}

// usesIn lists the uses of a query from its end, so that a correction does not move the uses that follow.
function usesIn(query: string): Use[] {
  const uses: Use[] = [];
  parse(query).iterate({
    enter: ({ node }) => {
      const name = node.getChild('Identifier');
      if (!name || !/^(Matcher|NumberFilter|DurationFilter|BytesFilter|UnwrapExpr)$/.test(node.name)) return;
      let stage: SyntaxNode | null = node;
      while (stage && stage.name !== 'PipelineStage' && stage.name !== 'UnwrapExpr') stage = stage.parent;
      uses.unshift({ node, name, value: node.getChild('Eq') && node.getChild('String'), stage });
    },
  });
  return uses;
}

// Vocabulary is what exists in the store.
export interface Vocabulary {
  labels: Labels;
  valuesOf: (label: string) => Promise<string[]>;
  fieldsOf: (selector: string) => Promise<Map<string, Field>>;
}

async function correctUses(query: string, inSelector: boolean, vocabulary: Vocabulary, changes: string[]) {
  const { labels } = vocabulary;
  const uses = usesIn(query).filter((use) => !use.stage === inSelector);
  const fields = inSelector || !uses.length ? new Map<string, Field>() : await vocabulary.fieldsOf(selectorOf(query)!);
  const aliases = aliasesOf(labels);
  const textOf = (node: SyntaxNode) => query.slice(node.from, node.to);
  const parsers = new Map<string, number>();
  let text = query;
  for (const use of uses) {
    const written = textOf(use.name);
    const names = [...labels.names, ...fields.keys()];
    // The query may extract a field by itself.
    const own = query.includes(`<${written}>`) || written.startsWith('__');
    const meant = own || names.includes(written) ? written : nearest(written, [...aliases.keys(), ...names]);
    const name = meant === undefined || own || names.includes(meant) ? (meant ?? written) : aliases.get(meant)!;
    const field = fields.get(name);
    let corrected = name + query.slice(use.name.to, use.node.to);
    if (use.value) {
      const value = textOf(use.value).slice(1, -1);
      const sampled = name === 'detected_level' ? [...levels] : [...(field?.values ?? [])];
      const values = labels.names.includes(name) ? await vocabulary.valuesOf(name) : sampled;
      const near = values.includes(value) || conversion(value) !== null ? undefined : nearest(value, values);
      if (near) corrected = `${name}=${quote(near)}`;
    } else if (use.node.name === 'UnwrapExpr' && !use.node.getChild('ConvOp') && field) {
      const convert = conversion([...field.values][0]);
      if (convert) corrected = `${convert}(${name})`;
    }
    if (corrected !== query.slice(use.name.from, use.node.to)) {
      text = text.slice(0, use.name.from) + corrected + text.slice(use.node.to);
      changes.unshift(corrected);
    }
    for (const from of own ? [] : (field?.from ?? [])) {
      const parser = parserStage({ name, from, value: '' });
      if (parser && !query.includes(parser)) parsers.set(parser, use.stage!.from);
    }
  }
  if (!parsers.size) return text;
  const at = Math.min(...uses.map((use) => use.stage!.from));
  const added = [...parsers.keys()].join(' ');
  changes.unshift(added);
  return `${text.slice(0, at)}${added} ${text.slice(at)}`;
}

// correct mends misspelt names and values, and adds a parser or a conversion that is missing. The selector is
// corrected first, because it decides which fields exist.
export async function correct(query: string, vocabulary: Vocabulary): Promise<Suggestion | null> {
  const changes: string[] = [];
  const corrected = await correctUses(await correctUses(query, true, vocabulary, changes), false, vocabulary, changes);
  return changes.length ? { query: corrected, changes } : null;
}

// suggest corrects a query by what the store has in a time.
export async function suggest(query: string, scope: Scope): Promise<Suggestion | null> {
  const labels = await loadLabels(scope);
  return correct(query, {
    labels,
    valuesOf: (label) => labelValues(label, scope.start, scope.end),
    fieldsOf: async (selector) => (await loadSchema(selector, labels.service, scope)).fields,
  });
}
