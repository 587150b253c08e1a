// A Vite plugin that removes the ligatures from the monospace font. The page never shows them, because a line must look
// as it was written, and they are half of the file. All characters stay.
import subsetFont from 'subset-font';

const allCharacters = Array.from({ length: 0xffff }, (_, code) => String.fromCharCode(code))
  .filter((character) => character.isWellFormed())
  .join('');

export default function plugin() {
  return {
    name: 'lean-font',
    apply: 'build',
    async generateBundle(_options, bundle) {
      for (const file of Object.values(bundle)) {
        if (!/jetbrains-mono.*\.woff2$/.test(file.fileName)) continue;
        const options = { targetFormat: 'woff2', noLayoutClosure: true };
        file.source = await subsetFont(Buffer.from(file.source), allCharacters, options);
      }
    },
  };
}
