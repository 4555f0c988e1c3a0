/** Runs the commands of docs/lessons.md. `npm test -- lessons -u` regenerates the pictures. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { drawCommand } from '#cli/commands/draw'
import { runCliCommand } from '#test/support/cli'

const page = readFileSync('docs/lessons.md', 'utf8')
const lessons = [...page.matchAll(/^npx orrery draw (\S+) (.*) --out (\S+)$/gm)].map(
  ([, file = '', flags = '', picture = '']) => ({ file, flags, picture }),
)

test('each lesson has a command', () => {
  expect(lessons).toHaveLength(page.split('\n## ').length - 1)
})

test.each(lessons)('$file passes, and its picture is current', async ({ file, flags, picture }) => {
  const { code, out, err } = await runCliCommand(drawCommand(), file, ...flags.split(' '))
  // `draw` warns on standard error of a scenario that fails or is inconclusive.
  expect({ code, err }).toEqual({ code: 0, err: '' })
  await expect(out).toMatchFileSnapshot(picture)
})
