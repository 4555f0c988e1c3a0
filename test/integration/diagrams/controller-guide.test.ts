import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { drawStatechart } from '#runtime/public-api/diagrams'
import { diskAgent } from '../../../docs/examples/statechart-controllers/disk-agent.ts'

test('the guide to controllers shows the present code and picture of the disk agent', { tags: 'update' }, async () => {
  const code = readFileSync('docs/examples/statechart-controllers/disk-agent.ts', 'utf8')
  expect(readFileSync('docs/guides/your-own-controller.md', 'utf8')).toContain(code)
  await expect(await drawStatechart(diskAgent)).toMatchFileSnapshot('../../../docs/guides/pictures/disk-agent.svg')
})
