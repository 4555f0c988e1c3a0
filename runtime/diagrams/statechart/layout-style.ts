/**
 * The styles in which a statechart can be laid out. The published types reach this file, so it must not import those of
 * ELK, which do not compile without `skipLibCheck`.
 */

export const SPACIOUS = { textWidthPx: 190, placement: 'NETWORK_SIMPLEX', direction: 'DOWN', stacksRegions: false }

export type LayoutStyle = typeof SPACIOUS & {
  /** The ids of the groups that keep a column free for their title, because edges would cross it. */
  readonly titleColumns?: readonly string[]
  /** By id, the groups that lack room for the widest header: where its lines wrap, and the padding to add per side. */
  readonly headers?: Readonly<Record<string, { readonly widthPx: number; readonly paddingPx: number }>>
  /** Wraps a long chain into rows, aiming at this ratio of width to height. */
  readonly aspectRatio?: number
  /** Keeps the outermost boxes of each row in the order of the view, even if arrows then cross. */
  readonly keepsOrder?: boolean
  /** Shortens the arrows as far as their heads allow. */
  readonly isCompact?: boolean
  /** Puts labels side by side with the smallest gap. */
  readonly hasTightLabels?: boolean
  /** Moves the boxes of a row close together. */
  readonly isNarrow?: boolean
  /** Leaves less room above and below the text of each box, and around the picture. */
  readonly hasLowBoxes?: boolean
  /** Makes a greater effort to avoid crossings, starting from this random seed. */
  readonly seed?: number
  /** Puts the states that no arrow enters below the others, in this many columns. */
  readonly columns?: number
  /** Leaves out the refinements that take ELK long. */
  readonly isHasty?: boolean
}
