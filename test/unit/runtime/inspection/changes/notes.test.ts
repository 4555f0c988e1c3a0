import { expect, test } from 'vitest'
import { type Caption, countReachedCaptions, findLeadingCaption } from '#runtime/inspection/changes/notes'

const captions: Caption[] = [
  { text: 'first', step: 10 },
  { text: 'a change', step: 20, change: 4 },
  { text: 'the next change of that step', step: 20, change: 5 },
  { text: 'a note that matches nothing', step: 15 },
  { text: 'last', step: 30 },
]

test.each([
  [{ step: 9 }, 0],
  [{ step: 10 }, 1],
  [{ step: 19 }, 1],
  [{ step: 20, change: 3 }, 1],
  [{ step: 20, change: 4 }, 2],
  [{ step: 20, change: 5 }, 4],
  [{ step: 20 }, 4],
  [{ step: 31 }, 5],
])('at %j, a reader has reached %i captions', (position, count) => {
  expect(countReachedCaptions(captions, position)).toBe(count)
})

test('a caption that is not after the previous one appears with it', () => {
  expect(captions.map((_, index) => findLeadingCaption(captions, index))).toEqual([0, 1, 2, 2, 4])
})
