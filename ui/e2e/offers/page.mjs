// The parts of the page that offer clicks. As one module they are compiled once.
export * from '../../src/api';
export * from '../../src/explore/fields/catalogue';
export { namesOf, valueOf } from '../../src/explore/fields/fields';
export { narrowed } from '../../src/explore/fields/rewritten';
export { countValues } from '../../src/explore/fields/values';
export { itemsOf } from '../../src/explore/lines/values';
export { counted, loadNumber } from '../../src/explore/table/groups';
export { logPart } from '../../src/logql';
export { withPipes } from '../../src/search/refine';
export * from '../../src/search/write';
