// What the page shows of many services, of long lines and of empty time ranges, and what a saved query keeps.
import './views/services.mjs';
import './views/saved.mjs';
import './views/room.mjs';
import './views/nearest.mjs';
import './views/scope.mjs';
import './views/alert.mjs';
import './views/typed.mjs';
