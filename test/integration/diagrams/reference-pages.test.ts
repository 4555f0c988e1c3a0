import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { beforeAll, expect, test } from 'vitest'
import { renderStatechartReference } from '#cli/output/statechart-pages'
import { layoutAllStatechartViews } from '#runtime/diagrams/statechart/draw'
import type { StatechartLayout } from '#runtime/diagrams/statechart/layout'
import { listChildStates, type Statechart } from '#runtime/diagrams/statechart/model'
import { getPrintedTextPt } from '#test/support/slide-geometry'
import { isUpdating, RUN_UPDATE } from '#test/support/update'
import { findGeometryDefects } from './geometry.ts'

const FOLDER = 'docs/reference/statecharts'
/** No style fits these views on a page. A main flow or a component must never be listed here. */
const TOO_WIDE_FOR_A_PAGE = [
  'api-request.handling.committing',
  'api-request.handling.validating',
  'api-request',
  'container.running',
  'deployment.finishing',
  'deployment',
  'etcd.serving.role.follower',
  'etcd',
  'garbage-attempt.working',
  'pod-worker.syncing',
  'scheduler',
]
const views = new Map<Statechart, StatechartLayout[]>()
let files: Map<string, string>

beforeAll(async () => {
  files = await renderStatechartReference(async (statechart) => {
    const layouts = await layoutAllStatechartViews(statechart)
    views.set(statechart, layouts)
    return layouts
  })
})

test('no view of a built-in machine has a geometry defect', () => {
  expect(views.size).toBeGreaterThan(100)
  expect([...views.values()].flat().flatMap(findGeometryDefects)).toEqual([])
})

test('every main flow and component prints at 7 pt on 170 mm, as do all statecharts but the most crowded', () => {
  const small = [...files].filter(([name, svg]) => name.endsWith('.svg') && getPrintedTextPt(svg) < 7)
  expect(small.map(([name]) => name).sort()).toEqual(TOO_WIDE_FOR_A_PAGE.map((view) => `${view}.svg`))
})

test('the geometry check detects misplaced states and small text', () => {
  const layout = [...views.values()].flat()[0] as StatechartLayout
  const nodes = layout.nodes.map((node) => (node.kind === 'group' ? node : { ...node, x: -5, y: 0 }))
  const defects = findGeometryDefects({ ...layout, nodes, width: 1_600 }).join('\n')
  for (const defect of ['outside its parent', 'overlaps', 'detached', 'below 11 px']) expect(defects).toContain(defect)
})

test('every state and state change is in a view, and every transition is in the table', () => {
  for (const [{ id, states, transitions }, layouts] of views) {
    const drawn = layouts.flatMap(({ edges, notes }) => [...edges, ...notes].flatMap((part) => part.transitions))
    const boxes = layouts.flatMap(({ nodes }) => nodes.map((node) => node.id))
    expect(
      states.filter(({ path }) => !boxes.includes(`state:${path}`)),
      id,
    ).toEqual([])
    expect(
      transitions.filter((transition) => transition.targets.length > 0 && !drawn.includes(transition.id)),
      id,
    ).toEqual([])
    expect(files.get(`${id}.md`)?.split('## Transitions')[1]?.trim().split('\n'), id).toHaveLength(
      transitions.length + 2,
    )
  }
})

test('no state has more than 13 children', () => {
  const crowded = [...views.keys()].flatMap((statechart) =>
    statechart.states.flatMap(({ path }) => {
      const { length } = listChildStates(statechart, path)
      return length > 13 ? `${statechart.id} ${path}: ${length}` : []
    }),
  )
  expect(crowded).toEqual([])
})

test('the committed pages are current', { tags: 'update' }, () => {
  if (isUpdating()) {
    for (const name of readdirSync(FOLDER)) if (!files.has(name)) rmSync(`${FOLDER}/${name}`)
    for (const [name, text] of files) writeFileSync(`${FOLDER}/${name}`, text)
  }
  expect(readdirSync(FOLDER).sort(), RUN_UPDATE).toEqual([...files.keys()].sort())
  const stale = [...files.keys()].filter((name) => readFileSync(`${FOLDER}/${name}`, 'utf8') !== files.get(name))
  expect(stale, RUN_UPDATE).toEqual([])
})
