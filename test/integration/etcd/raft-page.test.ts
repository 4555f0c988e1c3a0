/** Checks that the sequence diagrams in docs/internals/raft.md are up to date and show what the page claims. */
import { resolve } from 'node:path'
import { expect, test } from 'vitest'
import { RAFT_PAGE_PATH, renderRaftPage } from '#test/support/etcd/raft-page'

test('docs/internals/raft.md is current', { tags: 'update' }, () =>
  expect(renderRaftPage()).toMatchFileSnapshot(resolve(RAFT_PAGE_PATH)),
)

const getDiagramLines = (name: string): readonly string[] => {
  const page = renderRaftPage()
  const start = page.indexOf(`<!-- ${name} -->`)
  return page.slice(start, page.indexOf('<!-- end -->', start)).split('\n')
}
const findLineIndex = (lines: readonly string[], pattern: RegExp): number => {
  const index = lines.findIndex((line) => pattern.test(line))
  expect(index, String(pattern)).toBeGreaterThan(0)
  return index
}

test('a write is replicated before the leader persists it, and acknowledged after a quorum does', () => {
  const lines = getDiagramLines('a write')
  const order = [/MsgProp/, /1 entry/, /on disk: entry/, /MsgAppResp/, /no entries/, /etcd\.response/]
  expect(order.map((pattern) => findLineIndex(lines, pattern))).toEqual(
    order.map((pattern) => findLineIndex(lines, pattern)).toSorted((a, b) => a - b),
  )
})
test('a candidate persists its vote before requesting votes', () => {
  for (const name of ['a leader is lost', 'a leader hands over']) {
    const lines = getDiagramLines(name)
    expect(findLineIndex(lines, /on disk: term 3, vote for/)).toBeLessThan(findLineIndex(lines, /MsgVote term 3/))
    expect(findLineIndex(lines, /MsgVote term 3/)).toBeLessThan(findLineIndex(lines, /MsgVoteResp/))
  }
  expect(findLineIndex(getDiagramLines('a leader is lost'), /election timeout/)).toBeLessThan(
    findLineIndex(getDiagramLines('a leader is lost'), /MsgPreVote /),
  )
  expect(getDiagramLines('a leader hands over').join()).not.toContain('MsgPreVote')
})
