/** What sets an ingress controller apart is in its own file, as a field of its row or as a hook. */
import { expect, test } from 'vitest'
import { ROUTE_CONTROLLERS } from '#machines/addons/ingress/controllers/index'
import { listProjectFiles, readText } from '#test/support/repository-files'

const ids = Object.keys(ROUTE_CONTROLLERS)
const ownFiles = ids.map((id) => `machines/addons/ingress/controllers/${id}.ts`)
const COMPARISON = new RegExp(`(\\b(id|controller) [!=]== |controllers\\.includes\\(|case )'(${ids.join('|')})'`, 'g')

test.for(ids)('the controller %s has a file of its own', (id) => {
  expect(readText(`machines/addons/ingress/controllers/${id}.ts`)).toContain(': ControllerDefinition =')
})

test("no other file compares a controller's ID", () => {
  const comparisons = listProjectFiles()
    .filter((file) => /^(machines|runtime|cli)\/.*\.ts$/.test(file) && !ownFiles.includes(file))
    .map((file) => ({ file, text: readText(file) }))
    .filter(({ file, text }) => `${file} ${text}`.includes('addons/ingress/'))
    .flatMap(({ file, text }) => (text.match(COMPARISON) ?? []).map((comparison) => `${file}: ${comparison}`))
  expect(comparisons).toEqual([])
})
