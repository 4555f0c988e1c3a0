import { resolve } from 'node:path'
import { expect, test } from 'vitest'
import { renderSchedulingGuideFiles } from '#test/support/scheduling-page'

test('docs/reference/scheduling.md and its pictures are current', { tags: 'update' }, async () => {
  for (const [path, text] of renderSchedulingGuideFiles()) await expect(text).toMatchFileSnapshot(resolve(path))
})
