// indented returns a line as indented JSON, or null if it is not an object. Numbers keep their digits.
export function indented(line: string): string | null {
  const text = line.trim();
  if (!text.startsWith('{')) return null;
  try { JSON.parse(text); } catch { return null; }
  let out = '', depth = 0, opened = false;
  const next = () => '\n' + '  '.repeat(depth);
  for (const [token] of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g)) {
    if (token === '}' || token === ']') {
      depth--;
      out += (opened ? '' : next()) + token;
      opened = false;
      continue;
    }
    if (opened) out += next();
    opened = token === '{' || token === '[';
    if (opened) depth++;
    out += token === ',' ? token + next() : token === ':' ? ': ' : token;
  }
  return out;
}
