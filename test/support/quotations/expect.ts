/** Checks the output and the pictures of runs that the documentation shows. A test that calls these needs the tag `update`. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import { expect } from 'vitest'
import { adviseUpdate, isUpdating } from '../update.ts'
import { type Extent, findStaleLine, findStalePart } from './compare.ts'
import { refreshQuotation } from './refresh.ts'

export interface Quotation {
  /** The path of the Markdown file. */
  readonly page: string
  /** The position among the page's code blocks of this language, from 0. Two blocks can have the same text. */
  readonly index: number
  /** Default: `text`, which includes the blocks without a language. */
  readonly language?: string
  readonly extent: Extent
}

const getAdvice = (): string => adviseUpdate(relative('.', expect.getState().testPath ?? '').replaceAll('\\', '/'))

/** Requires that a code block quotes `output`. Under `npm run update`, a stale block is rewritten first. */
export function expectQuotation({ page, index, language = 'text', extent }: Quotation, output: string): void {
  const markdown = readFileSync(page, 'utf8')
  const blocks = [...markdown.matchAll(/^(```([^\n]*)\n)(.*?)^```/gms)]
  const block = blocks.filter(([, , name]) => (name || 'text') === language)[index]
  if (block === undefined) expect.fail(`${page} has no block ${index} of the language ${language}.`)
  const [, fence = '', , quoted = ''] = block
  let present = quoted
  if (isUpdating() && findStaleLine(quoted, output, extent) !== undefined) {
    present = refreshQuotation(quoted, output, extent)
    const start = block.index + fence.length
    writeFileSync(page, markdown.slice(0, start) + present + markdown.slice(start + quoted.length))
  }
  const staleLine = findStaleLine(present, output, extent)
  if (staleLine === undefined) return
  const place = `${page}:${markdown.slice(0, block.index).split('\n').length}`
  const cure = isUpdating()
    ? 'The verdict has changed, or no printed line clearly replaces this one. Repair the example, or edit the page by hand.'
    : getAdvice()
  expect.fail(
    `The quotation at ${place} differs from the output in this line:\n${staleLine}\n${cure}\nThe output is:\n${output}`,
  )
}

/**
 * Requires that the file shows the same as `svg`, apart from the differences that `findStalePart` tolerates.
 * `npm run update` always rewrites the file, so that these differences do not add up.
 */
export function expectPictureOfRun(path: string, svg: string): void {
  if (isUpdating()) writeFileSync(path, svg)
  const stored = existsSync(path) ? readFileSync(path, 'utf8') : ''
  const stalePart = findStalePart(stored, svg)
  if (stalePart !== undefined) expect.fail(`${path} differs from the present picture at: ${stalePart}\n${getAdvice()}`)
}
