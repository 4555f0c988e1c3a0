import { expect, test } from 'vitest'
import { createSliderScale } from '../../../../cli/inspector/web/slider-scale.ts'

const POSITIONS = Array.from({ length: 13 }, (_, position) => position)

test('with one section, the value is the position', () => {
  const scale = createSliderScale([0], 12)
  expect(scale.maxValue).toBe(12)
  expect(POSITIONS.map(scale.toValue)).toEqual(POSITIONS)
})

test('sections have the same width, and every position can be reached', () => {
  const scale = createSliderScale([0, 9, 10], 12)
  expect([0, 9, 10, 12].map(scale.toValue)).toEqual([0, 9, 18, 27])
  expect(scale.maxValue).toBe(27)
  expect(POSITIONS.map(scale.toValue).map(scale.toPosition)).toEqual(POSITIONS)
})

test('the last position is at the end, even if the last section is empty', () => {
  const scale = createSliderScale([0, 4], 4)
  expect(scale.toValue(4)).toBe(scale.maxValue)
})
