// A cell that a spreadsheet would take for a formula is text to it behind an apostrophe; plain numbers stay numbers. Some skip white space
// before the formula, and some take full-width signs for it, too.
const formula = (v) => /^([\t\r\n]|\s*[=+\-@\uff1d\uff0b\uff0d\uff20])/.test(v) && !/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(v);

// csvCell writes a value so that it stays one cell.
export function csvCell(v) {
  const text = formula(v) ? `'${v}` : v;
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
