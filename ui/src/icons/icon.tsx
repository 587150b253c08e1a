// The icons of the page: those of lucide that are used, and no others, drawn in the colour of the text beside them. An
// icon says nothing to screen readers: the button around it has a name.
import {
  ArrowLeft, BellPlus, BellRing, BookOpen, ChartColumn, ChartLine, ChevronDown, ChevronLeft, ChevronRight, ChevronUp, CircleAlert, CircleQuestionMark, Clock, Columns3, Copy, Download, Equal,
  EqualNot, GitCompareArrows, Info, Layers, LayoutDashboard, Link, ListFilter, Lock, Pause, Pencil, Play, Plus, Radio, RefreshCw, RotateCcwClock, Search, Server, SkipBack, Square, Star,
  SunMoon, Terminal, TextSearch, TextWrap, Timer, Trash2, TriangleAlert, UnfoldVertical, User, Waypoints, X, ZoomIn, ZoomOut,
  ArrowDownWideNarrow, BellOff, Ellipsis, Send, Table2,
} from 'lucide';
import { h } from 'preact';

const icons = {
  'arrow-down-wide-narrow': ArrowDownWideNarrow, ellipsis: Ellipsis, 'table-2': Table2,
  'arrow-left': ArrowLeft, 'bell-plus': BellPlus, 'bell-ring': BellRing, 'book-open': BookOpen, 'chart-column': ChartColumn, 'chart-line': ChartLine, 'chevron-down': ChevronDown,
  'chevron-right': ChevronRight, 'chevron-up': ChevronUp, 'circle-alert': CircleAlert, 'circle-question-mark': CircleQuestionMark, clock: Clock, 'columns-3': Columns3, copy: Copy,
  download: Download, equal: Equal, 'equal-not': EqualNot, 'git-compare-arrows': GitCompareArrows, info: Info, layers: Layers, 'layout-dashboard': LayoutDashboard, link: Link,
  'list-filter': ListFilter, pause: Pause, play: Play, plus: Plus, radio: Radio, 'refresh-cw': RefreshCw, 'rotate-ccw-clock': RotateCcwClock, search: Search,
  server: Server, 'skip-back': SkipBack, square: Square, star: Star, 'sun-moon': SunMoon, terminal: Terminal, 'text-search': TextSearch, 'text-wrap': TextWrap, timer: Timer,
  'trash-2': Trash2, 'triangle-alert': TriangleAlert, 'unfold-vertical': UnfoldVertical, user: User, waypoints: Waypoints, x: X, 'zoom-in': ZoomIn,
  'chevron-left': ChevronLeft, 'zoom-out': ZoomOut, lock: Lock, pencil: Pencil, 'bell-off': BellOff, send: Send,
};

export type IconName = keyof typeof icons;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class="lucide" viewBox="0 0 24 24" fill="none" stroke="currentColor" stroke-width="1.75" stroke-linecap="round" stroke-linejoin="round" aria-hidden="true">
      {icons[name].map(([tag, attributes]) => h(tag, attributes))}
    </svg>
  );
}
