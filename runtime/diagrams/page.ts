/** The printed page that a picture should fit by default. Slides have a size of their own, in `slides.ts`. */
import type { Size } from './svg.ts'
import { FONT_SIZE_PX } from './text.ts'

const MIN_PRINTED_TEXT_PT = 7
const PT_PER_MM = 72 / 25.4

const toPixels = (lengthMm: number): number => Math.floor((lengthMm * PT_PER_MM * FONT_SIZE_PX) / MIN_PRINTED_TEXT_PT)

/** The largest picture whose text prints at 7 pt: 170 mm wide, and almost as high as a sheet of A4. 826 × 1,360 px. */
export const PAGE_SIZE: Size = { width: toPixels(170), height: toPixels(280) }

/** The height that also leaves the usual margins of that sheet free: 240 mm, or 1,166 px. */
export const HEIGHT_WITHIN_MARGINS_PX = toPixels(240)
