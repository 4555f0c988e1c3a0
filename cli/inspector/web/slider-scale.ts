/** Spaces the positions of playback along the slider. */
import { findLastAtMost } from '#inspection/trace/trace'

export interface SliderScale {
  readonly maxValue: number
  toValue(position: number): number
  toPosition(value: number): number
}

/**
 * Gives each section, such as a step of a model, the same width. A section that was as wide as its number of changes
 * would look like a duration, although a long wait can have few changes.
 *
 * @param starts The first position of each section, in ascending order and beginning with 0.
 */
export function createSliderScale(starts: readonly number[], lastPosition: number): SliderScale {
  const sections = starts.map((start, i) => ({ start, length: (starts[i + 1] ?? lastPosition) - start }))
  const width = Math.max(1, ...sections.map(({ length }) => length))
  return {
    maxValue: width * sections.length,
    toValue(position) {
      const index = findLastAtMost(starts, position, Number)
      const { start = 0, length = 0 } = sections[index] ?? {}
      const share = length === 0 ? 1 : (position - start) / length
      return Math.round((index + share) * width)
    },
    toPosition(value) {
      const index = Math.floor(value / width)
      const { start = lastPosition, length = 0 } = sections[index] ?? {}
      return start + Math.round((value / width - index) * length)
    },
  }
}
