// watchRows runs in every page of the tests. After each change of the document, and so after every search, it throws if
// a row of a list of lines is drawn over the row above. An error of the page fails the test file.
export function watchRows() {
  const nextFrame = requestAnimationFrame.bind(window); // Some tests replace the clock.
  let waiting = false;
  const check = () => {
    waiting = false;
    for (const row of document.querySelectorAll('[data-row] + [data-row]')) {
      const overlap = row.previousElementSibling.getBoundingClientRect().bottom - row.getBoundingClientRect().top;
      if (overlap > 1) throw new Error(`row ${row.dataset.row} overlaps by ${overlap} px at ${location.hash}`);
    }
  };
  const changed = () => {
    if (!waiting) nextFrame(check);
    waiting = true;
  };
  new MutationObserver(changed).observe(document, { subtree: true, childList: true, attributes: true });
  addEventListener('resize', changed);
}
