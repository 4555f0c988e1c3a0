/** A dependency rule cannot see a pattern for an image's name, so this test looks for such patterns in the source. */
import { expect, test } from 'vitest'
import { STOCK_IMAGES } from '#machines/container/images/catalogue'
import { listProjectFiles, readText } from '#test/support/repository-files'

const NAMES = STOCK_IMAGES.flatMap(({ repositories }) =>
  repositories.flatMap((each) => /\/([\w-]+)$/.exec(each)?.[1] ?? []),
)
  // These are everyday words in this source, and `kubectl` is a component too.
  .filter((name) => !['node', 'pause', 'kubectl'].includes(name))
const NAME = `(?<![\\w-])(?:${NAMES.join('|')})(?![\\w-])`

const COMPARISONS = [
  String.raw`${NAME}.*\[:@\]`,
  String.raw`${NAME}.*/\.(?:test|exec)\([\w.]*[iI]mage\b`,
  String.raw`[iI]mage\??(?:\.(?:includes|startsWith|endsWith|match)\(| [!=]== )['/][^'\n]*${NAME}`,
  String.raw`'docker\.io/[\w-]+/${NAME}`,
]
const COMPARISON = new RegExp(COMPARISONS.join('|'))

test.each(['/busybox|alpine/.test(run.image)', "image.includes('alpine')", "'docker.io/library/nginx': {"])(
  '%s knows an image by name',
  (line) => {
    expect(line).toMatch(COMPARISON)
  },
)

test('only the catalogue knows a stock image by name', () => {
  const sources = listProjectFiles().filter((file) => /^(?:machines|runtime|cli)\/.*\.tsx?$/.test(file))
  const outside = sources.filter((file) => !file.startsWith('machines/container/images/'))
  expect(outside.filter((file) => COMPARISON.test(readText(file)))).toEqual([])
})
