import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { InvalidInputError } from '#cli/common/errors'
import { loadInputFiles, loadScenarios } from '#cli/testing/test-files/load'
import { createTempDirectory, WEB_DEPLOYMENT_YAML } from '#test/support/cli'
import { profile as v132 } from '#test/support/profile'

const directory = createTempDirectory()
const writeFixture = (name: string, text: string): string => {
  const path = join(directory, name)
  writeFileSync(path, text)
  return path
}
const configMapYaml = (name: string): string => `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name} }\n`

describe('manifests', () => {
  test('are loaded in argument order, and by name within a folder', async () => {
    mkdirSync(join(directory, 'many'))
    writeFixture('many/b.yaml', configMapYaml('b'))
    writeFixture('many/a.yml', configMapYaml('a'))
    writeFixture('many/notes.txt', 'nothing')
    const { manifests } = await loadInputFiles(
      [writeFixture('web.yaml', WEB_DEPLOYMENT_YAML), join(directory, 'many')],
      v132,
    )
    expect(manifests.map(({ object }) => object.metadata.name)).toEqual(['web', 'a', 'b'])
  })

  test('are rejected together, with the problems of every file', async () => {
    const bad = writeFixture('bad.yaml', WEB_DEPLOYMENT_YAML.replace('replicas: 2', 'replicas: two'))
    const worse = writeFixture('worse.yaml', 'kind: Pod\n')
    const error = await loadInputFiles([writeFixture('good.yaml', WEB_DEPLOYMENT_YAML), bad, worse], v132).catch(
      (thrown: unknown) => thrown,
    )
    expect(error).toBeInstanceOf(InvalidInputError)
    expect((error as Error).message.split('\n')).toEqual([
      `${bad}:6:13: spec.replicas: must be an integer, not the string "two" (Deployment/default/web)`,
      `${worse}:1:1: apiVersion is missing; for example "apiVersion: v1" and "kind: Pod"`,
    ])
  })

  test.each([
    ['none.yaml', 'no such file or folder'],
    ['notes.md', 'notes.md: no Kubernetes objects found'],
    ['empty', 'no manifests in this folder'],
  ])('rejects %s with a specific message', async (name, message) => {
    mkdirSync(join(directory, 'empty'), { recursive: true })
    writeFixture('notes.md', '#')
    await expect(loadInputFiles([join(directory, name)], v132)).rejects.toThrow(message)
  })
})

describe('scenarios', () => {
  test('are loaded from all exports of a module, with their file', async () => {
    const scenarios = await loadScenarios('docs/examples/custom-controller/scenario.ts')
    expect(scenarios.map(({ file: from, name }) => [from, name])).toEqual([
      ['docs/examples/custom-controller/scenario.ts', 'lighthouse controller with generated pod names'],
      ['docs/examples/custom-controller/scenario.ts', 'lighthouse controller with fixed pod names'],
    ])
  })

  test('that are missing or fail to load are reported with the file name', async () => {
    await expect(loadScenarios(writeFixture('none.mjs', 'export const a = 1'))).rejects.toThrow(
      /none\.mjs: exports no scenario; for example/,
    )
    await expect(loadScenarios(writeFixture('broken.mjs', 'throw new Error("not today")'))).rejects.toThrow(
      /broken\.mjs: not today/,
    )
    await expect(loadScenarios(join(directory, 'absent.ts'))).rejects.toThrow('no such file')
  })
})
