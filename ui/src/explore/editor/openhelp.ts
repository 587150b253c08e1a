// The help is loaded when it is first opened.
import { later } from '../../later';

export const Help = later(() => import('./help').then((m) => m.Help));

// openHelp shows the help from anywhere in the page.
export const helpWanted = 'logstore-help';
export const openHelp = () => dispatchEvent(new Event(helpWanted));
