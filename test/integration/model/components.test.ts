/** The gallery of the components' models is current, and the models notice a broken component. They run in its folder. */
import { readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { createActionHelpers } from '#actor-model/contract'
import { builtInMachines } from '#machines/catalogue'
import { drawStatechart } from '#runtime/public-api/diagrams'
import { runModel } from '#runtime/public-api/testing'

const FOLDER = new URL('../../../docs/examples/components/', import.meta.url)
const NAMES = readdirSync(FOLDER).flatMap((file) => /^([\w-]+)\.ts$/.exec(file)?.[1] ?? [])

const read = (file: string): string => readFileSync(new URL(file, FOLDER), 'utf8')
const load = (name: string) => import(new URL(`${name}.ts`, FOLDER).href)

test.each(NAMES)('%s can be copied alone, is tested, and has a current picture', { tags: 'update' }, async (name) => {
  const imports = [...read(`${name}.ts`).matchAll(/\bfrom '(.*)'$/gm)].map(([, specifier]) => specifier)
  expect(['kube-orrery', 'kube-orrery/testing', 'xstate', 'node:assert/strict']).toEqual(
    expect.arrayContaining(imports),
  )
  expect(read('components.test.ts')).toContain(`'./${name}.ts'`)
  expect(read('README.md')).toContain(`(pictures/${name}.svg)`)
  expect(read('README.md')).toContain(`npx orrery test ${name}.ts`)

  const { machine } = await load(name)
  expect(read('README.md')).toContain(`(pictures/${name}.svg)\n\n${machine.root.description ?? '- '}`)
  await expect(await drawStatechart(machine)).toMatchFileSnapshot(
    `../../../docs/examples/components/pictures/${name}.svg`,
  )
})

// The guide to the components has a further bug, in the Deployment controller.
test.each([
  ['kubelet', 'probe-worker', 'probe succeeded', true, 'create'],
  ['node-lifecycle', 'pod-eviction', 'taint is not tolerated', true, 'stopRuntime'],
  ['cluster-autoscaler', 'cluster-autoscaler', 'some pool can help', false, 'addPodOfHalfANode'],
  ['leader-election', 'leader-elector', 'another candidate holds the lease', false, 'startSecond'],
] as const)('the model %s fails if, in %s, "%s" is always %s', async (name, id, guard, result, type) => {
  const machine = builtInMachines.find((candidate) => candidate.id === id) as AnyStateMachine
  const broken = machine.provide({ guards: { [guard]: createActionHelpers().when(() => result) } })
  const model = (await load(name)).createModel({ machines: [broken] })
  const { failures } = await runModel({ ...model, paths: [[{ type }]] })
  expect(failures).toMatchObject([{ kind: 'eventually', events: [{ type }] }])
})
