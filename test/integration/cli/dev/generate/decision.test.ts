import { existsSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { renderSchedulingGuideFiles } from '#cli/dev/generate/decision'

test('docs/reference/scheduling.md and its pictures are current', () => {
  const stale = renderSchedulingGuideFiles().filter(
    ([name, text]) => !existsSync(name) || readFileSync(name, 'utf8') !== text,
  )
  expect(
    stale.map(([name]) => name),
    'run: npx tsx cli/dev/generate/decision.ts',
  ).toEqual([])
})
