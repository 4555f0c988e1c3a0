import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { type AnyStateMachine, StateMachine } from 'xstate'
import { renderCliReference } from '#cli/dev/generate/cli-reference'
import { CONFIG_SCHEMA_PATH, renderConfigSchema } from '#cli/dev/generate/config-schema'
import { toExportName } from '#cli/dev/generate/machine-exports'
import { builtInMachines } from '#machines/catalogue'
import * as entryPoint from '#runtime/public-api/machines'
import { RUN_UPDATE } from '#test/support/update'
import tsconfig from '../../tsconfig.json' with { type: 'json' }

test('every machine is a named export of kube-orrery/machines', () => {
  const exported: unknown[] = Object.values(entryPoint)
  const missing = builtInMachines.filter((machine) => !exported.includes(machine))
  expect(
    missing.map(({ id }) => id),
    RUN_UPDATE,
  ).toEqual([])
})

test('an exported machine is named after its id, and a kind in that name keeps its capitals', () => {
  const exported = Object.entries<unknown>(entryPoint).filter(([, value]) => value instanceof StateMachine)
  const names = exported.map(([name]) => name)
  expect(names).toEqual(exported.map(([, machine]) => toExportName(machine as AnyStateMachine)))
  expect(names).toEqual(expect.arrayContaining(['replicaSetMachine', 'cronJobControllerMachine', 'podWorkerMachine']))
})

test('the CLI reference is up to date', async () => {
  expect(readFileSync('docs/reference/cli.md', 'utf8'), RUN_UPDATE).toBe(await renderCliReference())
})

test('the JSON Schema of the config file is up to date, and describes every option', () => {
  const text = renderConfigSchema()
  expect(readFileSync(CONFIG_SCHEMA_PATH, 'utf8'), RUN_UPDATE).toBe(text)
  const { properties } = JSON.parse(text)
  for (const section of [properties, properties.check.properties, properties.images.items.properties])
    expect(Object.keys(section).filter((name) => section[name].description === undefined)).toEqual([])
})

test('the entry points export fewer than 100 values beside the machines', async () => {
  const files = Object.entries(tsconfig.compilerOptions.paths).filter(([name]) => name !== 'kube-orrery/machines')
  const modules: object[] = await Promise.all(files.map(([, [file]]) => import(/* @vite-ignore */ `../../${file}`)))
  expect(modules.flatMap((module) => Object.keys(module)).length).toBeLessThan(100)
})
