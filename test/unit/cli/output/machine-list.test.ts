import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { machineCatalog } from '#machines/catalogue'
import { findComponent, findComponentOfMachine } from '#machines/components'
import { GENERIC_MACHINES, listInstances } from '#runtime/cluster/statecharts/generic-machines'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { runCliCommand } from '#test/support/cli'

test('names every machine under its component, and folds the generic ones', async () => {
  const { out, code } = await runCliCommand(drawCommand(), '--list')
  expect(code).toBe(0)
  const sections = new Map(out.split('\n\n').map((section) => [section.split('\n')[0], section.split(/[\s,]+/)]))
  expect(machineCatalog.filter(({ machine, component }) => !sections.get(component)?.includes(machine.id))).toEqual([])
  expect(out).toMatch(/^ {2}pod-worker +\d+ states +\d+ transitions/m)
  expect(out).toMatch(/^ {2}\d+ × the generic work-queue:$/m)
  expect(out).not.toMatch(/deployment-controller +\d+ states/)
})

test('apart from plumbing and shared clients, a machine is under a component exactly if that lists it', () => {
  const misplaced = machineCatalog
    .filter(({ role, component }) => role !== 'plumbing' && component !== 'client-go')
    .filter(({ machine, component }) => findComponent(component) !== findComponentOfMachine(machine.id))
  expect(misplaced.map(({ machine }) => machine.id)).toEqual([])
})

test.each(GENERIC_MACHINES)('the instances of the generic $id have the same states', (generic) => {
  const shapes = listInstances(generic).map(({ machine }) =>
    describeStatechart(machine)
      .states.map(({ path }) => path)
      .join(),
  )
  expect(new Set(shapes).size).toBe(1)
})

test('--json prints five valid fields per machine', async () => {
  const rows = JSON.parse((await runCliCommand(drawCommand(), '--list', '--format=json')).out) as Record<
    string,
    unknown
  >[]
  expect(rows.map(({ id }) => id)).toEqual(machineCatalog.map(({ machine }) => machine.id))
  for (const row of rows) {
    expect(Object.keys(row)).toEqual(['id', 'component', 'states', 'transitions', 'source'])
    expect(row['states']).toBeGreaterThan(0)
    expect(row['transitions']).toBeGreaterThan(0)
    expect(existsSync(row['source'] as string), String(row['source'])).toBe(true)
  }
})
