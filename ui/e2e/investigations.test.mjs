// Whole investigations of one incident, by mouse and keyboard. They also run in Firefox. The store is empty at first.
import './incident/outage.mjs';
import './incident/searches.mjs';
import './incident/team.mjs';
