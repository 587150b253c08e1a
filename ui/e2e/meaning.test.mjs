// The functions that lay out what the store reads in a line. They need a store, but no browser.
import './meaning/headline.mjs';
import './meaning/rows.mjs';
import './meaning/line.mjs';
