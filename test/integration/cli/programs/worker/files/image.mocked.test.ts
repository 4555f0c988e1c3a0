/** The image's files on a disk that ignores case, as that of macOS does. */
import { expect, test, vi } from 'vitest'
import { createImage, findImageEntry, findOutsideImport } from '#cli/programs/worker/files/image'

vi.mock('#cli/programs/worker/kernel', () => ({
  packageFolder: '/app',
  source: { root: '/shop/api', entry: 'lib/main.js' },
  start: { cwd: '/app' },
}))

vi.mock('#cli/programs/worker/files/host-disk', () => {
  const files = ['/shop/api/lib/main.js', '/shop/node_modules/@scope/pg/index.js', '/shop/shared/money.js']
  function listOnHost(path: string) {
    const below = files.filter((file) => file.startsWith(`${path.toLowerCase()}/`))
    return below.map((file) => file.slice(path.length).split('/')[1])
  }
  function statOnHost(path: string) {
    if (files.includes(path.toLowerCase())) return { kind: 'file', size: 0 }
    return listOnHost(path).length > 0 ? { kind: 'directory', size: 0 } : undefined
  }
  return { listOnHost, statOnHost, resolveOnHost: (path: string) => statOnHost(path) && path.toLowerCase() }
})

createImage()

test.each([
  '/app/lib/Main.js',
  '/app/Lib/main.js',
  '/app/node_modules/@Scope/pg',
  '/app/node_modules/@scope/PG',
  '/app/node_modules/@scope/pg/Index.js',
])('%s exists only in lower case', (path) => {
  expect(findImageEntry(path)).toBeUndefined()
  expect(findImageEntry(path.toLowerCase())).toBeDefined()
})

test('an import from outside the package needs the exact name of each folder', () => {
  expect(findOutsideImport('../../Shared/money.js', '/app/lib/main.js')).toBeUndefined()
  expect(findOutsideImport('../../shared/money.js', '/app/lib/main.js')).toBe('/app-linked-1/money.js')
})
