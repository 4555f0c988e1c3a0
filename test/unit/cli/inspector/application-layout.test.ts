import { expect, test } from 'vitest'
import type { ApplicationEdge } from '#runtime/inspection/application/types'
import { layoutApplication } from '../../../../cli/inspector/web/stage/map/application-layout.ts'

/** The room in a window of 1280 × 800 pixels. */
const ROOM = { width: 916, height: 320 }
const BOXES = Array.from({ length: 13 }, (_, i) => ({ id: String(i), width: 138, height: 48 }))

const connect = (getCaller: (callee: number) => number): ApplicationEdge[] =>
  BOXES.slice(1).map(({ id }) => ({ from: String(getCaller(Number(id))), to: id, kind: 'call', isFailing: false }))

test.for([
  ['chain', connect((callee) => callee - 1)],
  ['fan', connect(() => 0)],
  ['tree', connect((callee) => Math.floor(callee / 2))],
] as const)('a %s of twelve services fits into a small window', async ([, edges]) => {
  const { width, height, arrows } = await layoutApplication(BOXES, edges, ROOM)
  expect(width).toBeLessThanOrEqual(ROOM.width)
  expect(height).toBeLessThanOrEqual(ROOM.height)
  expect([...arrows.values()].filter((points) => points.length >= 2)).toHaveLength(edges.length)
})

test('a chain stays in one row if there is room', async () => {
  const edges = connect((callee) => callee - 1)
  expect((await layoutApplication(BOXES, edges, { ...ROOM, width: 3_000 })).height).toBe(48)
})
