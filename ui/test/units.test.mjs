// The functions of the page that need neither a browser nor a store.
import './search.mjs';
import './lines.mjs';
import './tail.mjs';
import './trace.mjs';
import './times.mjs';
import './queries.mjs';
import './rangeops.mjs';
import './functions.mjs';
import './trouble.mjs';
import './rules.mjs';
import './droprule.mjs';
import './wildcards.mjs';
import './licences.mjs';
import './scope.mjs';
import './values.mjs';
import './imports.mjs';
