import { expect, test } from 'vitest'
import {
  type ContainerRecord,
  EMPTY_CONTAINERD_RECORDS,
  generateContainerdId,
  loadContainerdRecords,
  toCriContainerStatus,
} from '#machines/node/container-runtime/containerd/records'

const record: ContainerRecord = {
  id: 'c1',
  sandbox: 's1',
  pod: { name: 'web', namespace: 'a', uid: 'u1', attempt: 0 },
  config: { metadata: { name: 'c', attempt: 2 } } as ContainerRecord['config'],
  image: 'docker.io/library/a:1',
  imageRef: 'docker.io/library/a@sha256:1',
  createdAt: 1,
  startedAt: 2,
  exit: undefined,
}

test('derives the container state from its record', () => {
  expect(toCriContainerStatus({ ...record, startedAt: 0 }, 'containerd').state).toBe('CREATED')
  expect(toCriContainerStatus(record, 'containerd').state).toBe('RUNNING')
})

test('the log tail contains the last 80 lines', () => {
  const log = Array.from({ length: 100 }, (_, i) => ({ at: i, stream: 'stdout' as const, text: `${i}\n` }))
  const exit = {
    startedAt: 2,
    finishedAt: 9,
    exitCode: 1,
    reason: 'Error' as const,
    message: '',
    terminationMessage: '',
    log,
  }
  const { logTail } = toCriContainerStatus({ ...record, exit }, 'containerd')
  expect(logTail.startsWith('20\n')).toBe(true)
  expect(logTail.endsWith('99\n')).toBe(true)
})

test('IDs have 64 hex digits and are determined by their labels', () => {
  expect(generateContainerdId(7, 'sandbox', 'u1', 0)).toMatch(/^[0-9a-f]{64}$/)
  expect(generateContainerdId(7, 'sandbox', 'u1', 0)).toBe(generateContainerdId(7, 'sandbox', 'u1', 0))
  expect(generateContainerdId(7, 'sandbox', 'u1', 1)).not.toBe(generateContainerdId(7, 'sandbox', 'u1', 0))
})

test('an empty disk holds no records', () => {
  expect(loadContainerdRecords(undefined)).toBe(EMPTY_CONTAINERD_RECORDS)
})
