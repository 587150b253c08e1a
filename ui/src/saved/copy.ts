// copy puts a text on the clipboard. Pages that came without TLS have no clipboard of their own, but may copy what is
// selected.
export async function copy(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    const box = document.createElement('textarea'), before = document.activeElement as HTMLElement | null;
    box.value = text;
    box.style.cssText = 'position:fixed;opacity:0';
    (before?.closest('[popover], dialog') ?? document.body).append(box);
    box.select();
    const done = document.execCommand('copy');
    box.remove();
    before?.focus();
    return done;
  }
}
