import { expect, test } from 'vitest'
import { getDeletionWarnings } from '#api/warnings/deletion'
import type { ApiRequest } from '#protocol/api'

const deletion = (resource: string, options: ApiRequest['options'] = {}): ApiRequest =>
  ({ type: 'api.request', user: { name: 'a', groups: [] }, verb: 'delete', resource, options }) as ApiRequest

test('warns that deleting a Job without a propagationPolicy preserves its Pods', () => {
  expect(getDeletionWarnings(deletion('jobs.batch'))).toEqual([expect.stringContaining('child pods are preserved')])
  expect(getDeletionWarnings(deletion('jobs.batch', { propagationPolicy: 'Background' }))).toEqual([])
  expect(getDeletionWarnings(deletion('pods'))).toEqual([])
})
