// What is around the lines: histogram, query bar, times, values, reach; and the pages without lines. One browser and one store serve all of it.
import './frame/histogram.mjs';
import './frame/editor.mjs';
import './frame/older.mjs';
import './frame/times.mjs';
import './frame/values.mjs';
import './frame/reach.mjs';
import './frame/patterns.mjs';
import './frame/words.mjs';
import './shell/home.mjs';
import './shell/operate.mjs';
import './shell/saved.mjs';
import './shell/changed.mjs';
