import { describe, expect, test } from 'vitest'
import {
  becomeProbe,
  becomeReplicate,
  becomeSnapshot,
  type FollowerProgress,
  isReplicationPaused,
  MAX_INFLIGHT_APPENDS,
  maybeDecreaseNextIndex,
  maybeUpdateMatchIndex,
  newProgress,
  recordHeartbeatResponse,
  recordSentRaftEntries,
} from '#machines/control-plane/etcd/raft/progress'

describe('probe state', () => {
  test('assumes the follower is up to date and sends one append at a time', () => {
    const progress = newProgress(9)
    expect(progress).toMatchObject({ state: 'probe', match: 0, next: 10 })
    expect(isReplicationPaused(progress)).toBe(false)
    expect(isReplicationPaused(recordSentRaftEntries(progress, 10))).toBe(true)
    expect(isReplicationPaused(recordHeartbeatResponse(recordSentRaftEntries(progress, 10)))).toBe(false)
  })
  test('switches to replicate after an acknowledgement', () => {
    expect(maybeUpdateMatchIndex(newProgress(9), 9)).toMatchObject({ state: 'replicate', match: 9, next: 10 })
    expect(maybeUpdateMatchIndex(newProgress(9), 0)).toBeUndefined()
  })
  test('decreases the next index to the hint and ignores stale rejections', () => {
    expect(maybeDecreaseNextIndex(newProgress(9), 9, 4)).toMatchObject({ next: 5, probeSent: false })
    expect(maybeDecreaseNextIndex(newProgress(9), 9, 12)).toMatchObject({ next: 9 })
    expect(maybeDecreaseNextIndex(newProgress(9), 9, -1)).toMatchObject({ next: 1 })
    expect(maybeDecreaseNextIndex(newProgress(9), 7, 4)).toBeUndefined()
  })
})

describe('replicate state', () => {
  const progress = becomeReplicate({ ...newProgress(9), match: 9 })
  test('pipelines appends up to the window size', () => {
    const ahead = recordSentRaftEntries(recordSentRaftEntries(progress, 12), 15)
    expect(ahead).toMatchObject({ next: 16, inFlight: [12, 15] })
    expect(maybeUpdateMatchIndex(ahead, 12)).toMatchObject({ match: 12, next: 16, inFlight: [15] })
    let full: FollowerProgress = progress
    for (let i = 0; i < MAX_INFLIGHT_APPENDS; i++) full = recordSentRaftEntries(full, 10 + i)
    expect(isReplicationPaused(full)).toBe(true)
    expect(isReplicationPaused(recordHeartbeatResponse(full))).toBe(false)
  })
  test('switches to probe after a rejection, unless it is stale', () => {
    expect(maybeDecreaseNextIndex(recordSentRaftEntries(progress, 12), 11, 3)).toMatchObject({
      state: 'probe',
      next: 10,
      inFlight: [],
    })
    expect(maybeDecreaseNextIndex(progress, 9, 3)).toBeUndefined()
  })
  test('returns the same object for a repeated heartbeat response', () => {
    const active = recordHeartbeatResponse(progress)
    expect(active.recentlyActive).toBe(true)
    expect(recordHeartbeatResponse(active)).toBe(active)
  })
})

describe('snapshot state', () => {
  const progress = becomeSnapshot(newProgress(9), 7)
  test('pauses until the snapshot is acknowledged', () => {
    expect(isReplicationPaused(progress)).toBe(true)
    expect(maybeUpdateMatchIndex(progress, 5)).toMatchObject({ state: 'snapshot', match: 5 })
    expect(maybeUpdateMatchIndex(progress, 7)).toMatchObject({ state: 'replicate', next: 8 })
  })
  test('probes after the snapshot index if delivery is uncertain', () => {
    expect(becomeProbe(progress)).toMatchObject({ state: 'probe', next: 8, pendingSnapshot: 0 })
    expect(becomeProbe(newProgress(9))).toMatchObject({ next: 1 })
  })
})
