// What anybody wrote is shown as text on all pages: lines, labels, rules, queries, names.

// marks are characters that nobody sees and that change what stands around them: 8-bit control codes, ends of lines, and marks that
// turn the direction of text. They are the inside of a character class.
export const marks = String.raw`\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069`;

const hidden = new RegExp(`[${marks}]`, 'g');
export const shown = (text: string) => text.replace(hidden, '');

// escaped writes JSON so that these characters are in it and harm nobody who looks at the file.
export const escaped = (value: unknown) => JSON.stringify(value).replace(hidden, (c) => '\\u' + c.charCodeAt(0).toString(16).padStart(4, '0'));

// emptyGroup names the group of the lines that lack a field.
export const emptyGroup = '(none)';
