// The list of lines and what one does with them. One browser and one store serve all of it.
import './list/text.mjs';
import './list/fields.mjs';
import './list/rows.mjs';
import './list/tail.mjs';
import './list/clicks.mjs';
import './list/scroll.mjs';
import './list/heights.mjs';
