// What a page reads, knows and shows. The files that load these and the one that writes their SQL all import them.
import { RelationName } from "../../lib/columns";
import { Bounds } from "./bounds";
import { Field, Join } from "./fields";
import { BoundMeasure } from "./measures";
import { ParsedModel } from "./modelFile";
import { Filter, Measure } from "./state";
import { Extent, Grain, Periods } from "./time";

export interface Source {
  relation: RelationName;
  /** All that it may use; parents come first. */
  joins: Join[];
  /**
   * The statements are a visitor's. A related table then costs a search for the rows that the visitor's lead to, unless
   * it is joined and its columns are only shown.
   */
  isPublished?: boolean;
}

export interface Model extends Source {
  fields: Field[];
  file: ParsedModel;
  time?: Field;
  measures: Measure[];
  dimensions: string[];
  /** Too few rows for a time range to be of use. */
  isSmall: boolean;
  /** This user sees no rows, so nothing is known of the values. */
  isEmpty: boolean;
  /** The fields that have one value in all of a visitor's rows. */
  constants?: string[];
  /** How many points a chart should have by default, where it has little room. */
  pointsMax?: number;
}

export interface TimeScope extends Periods {
  field: Field;
  zone: string;
  range: string;
  bounds: Bounds;
  extent: Extent;
  grain: Grain;
  grains: Grain[];
}

export interface BoundFilter extends Filter {
  field: Field;
}

export interface Scope extends Source {
  model: Model;
  /** Those that the menus offer. */
  fields: Field[];
  /** Undefined where there is no time column, or no row with a time. */
  time?: TimeScope;
  zone: string;
  measures: BoundMeasure[];
  rank: BoundMeasure;
  sortsByChange: boolean;
  dimensions: Field[];
  split?: Field;
  pivot: [rows?: Field, columns?: Field];
  filters: BoundFilter[];
  /** On a live page, changes whenever all tiles are to reload. */
  tick?: number;
  /** What the state names, and this user cannot have. */
  omitted: string[];
}
