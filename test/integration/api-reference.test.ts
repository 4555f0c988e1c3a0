/** The committed API reference is what TypeDoc makes of the present doc comments. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { API_FOLDER, renderApiReference } from '#cli/dev/generate/api-reference/render'
import { skipWithoutTools } from '#test/support/prerequisites'
import { listFiles, readText } from '#test/support/repository-files'
import { adviseUpdate, isUpdating } from '#test/support/update'

function replacePages(pages: ReadonlyMap<string, string>): void {
  rmSync(API_FOLDER, { recursive: true })
  for (const [page, text] of pages) {
    mkdirSync(dirname(page), { recursive: true })
    writeFileSync(page, text)
  }
}

const findPages = (pattern: RegExp): string[] => listFiles(API_FOLDER).filter((page) => pattern.test(readText(page)))

beforeEach((context) => skipWithoutTools(context))

test('the pages are up to date', { tags: 'update', timeout: 600_000 }, () => {
  const pages = renderApiReference()
  if (isUpdating()) replacePages(pages)
  const advice = adviseUpdate('api-reference')
  expect(listFiles(API_FOLDER).sort(), advice).toEqual([...pages.keys()].sort())
  const stale = [...pages.keys()].filter((page) => readText(page) !== pages.get(page))
  expect(stale, advice).toEqual([])
})

test('every parameter has a name', () => {
  expect(findPages(/\*\*createCluster\*\*\(`options/)).toHaveLength(1)
  expect(findPages(/_namedParameters/), 'name the destructured parameter with @param').toEqual([])
})

test('the cluster options are shown in full, and no union is a row of ellipses', () => {
  const options = readText(`${API_FOLDER}/kube-orrery/interfaces/ClusterOptions.md`)
  expect(options).toContain('controlPlanes')
  expect(options).not.toMatch(/[ <]\.\.\./)
  const advice = 'name the type, or raise maxTypeConversionDepth in typedoc.config.js'
  expect(findPages(/\.\.\.\)? \\\| \(?\.\.\./), advice).toEqual([])
})

test("no page spells out a built-in machine's type", () => {
  expect(findPages(/`StateMachine`/)).not.toEqual([])
  expect(findPages(/ToParameterizedObject/)).toEqual([])
})

test('an error is named by its class', () => {
  expect(readText(`${API_FOLDER}/kube-orrery/interfaces/Cluster.md`)).toMatch(/# Throws\n\n`WaitTimeoutError`: /)
})
