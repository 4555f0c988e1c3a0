import { describe, expect, test } from 'vitest'
import type { ResourceInfo } from '#api/schema/schema'
import { findServedResource } from '#machines/control-plane/kube-apiserver/served-resources'
import {
  hasNoSelectors,
  isSelectionPredicate,
  matchesAllObjects,
  matchesSelectionPredicate,
  parseSelectionPredicate,
  type SelectionPredicate,
} from '#machines/control-plane/kube-apiserver/watch-cache/selection-predicate'
import type { RequestOptions, Status } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { BUILT_IN_API } from '#test/support/profile'

const pods = findServedResource(BUILT_IN_API, 'pods') as ResourceInfo
const user = { name: 'a', groups: [] }
const parse = (options: RequestOptions | undefined, namespace?: string): SelectionPredicate | Status =>
  parseSelectionPredicate(
    {
      type: 'api.request',
      user,
      verb: 'list',
      resource: 'pods',
      ...(namespace === undefined ? {} : { namespace }),
      ...(options === undefined ? {} : { options }),
    },
    pods,
  )
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p', namespace: 'default', labels: { a: 'b' } },
  spec: { nodeName: 'n' },
} as unknown as ApiObject

describe('a selection predicate', () => {
  test('without selectors filters only by namespace', () => {
    expect(matchesAllObjects(parse(undefined) as SelectionPredicate)).toBe(true)
    expect([
      matchesAllObjects(parse(undefined, 'default') as SelectionPredicate),
      hasNoSelectors(parse(undefined, 'default') as SelectionPredicate),
    ]).toEqual([false, true])
  })
  test('extracts exact node and name matches for index lookups', () => {
    expect(parse({ fieldSelector: 'spec.nodeName=n' })).toMatchObject({ node: 'n', name: undefined })
    expect(parse({ fieldSelector: 'metadata.name=p' })).toMatchObject({ name: 'p' })
    expect(parse({ fieldSelector: 'spec.nodeName=' })).toMatchObject({ node: undefined })
    expect(parse({ fieldSelector: 'spec.nodeName!=n' })).toMatchObject({ node: undefined })
  })
  test.each([
    ['a label', { labelSelector: 'a=b' }, undefined, true],
    ['another label', { labelSelector: 'a!=b' }, undefined, false],
    ['a field', { fieldSelector: 'spec.nodeName=n' }, undefined, true],
    ['another field', { fieldSelector: 'status.phase=Running' }, undefined, false],
    ['another namespace', undefined, 'other', false],
  ])('selects by %s', (_, options, namespace, selected) => {
    expect(matchesSelectionPredicate(parse(options, namespace) as SelectionPredicate, pod)).toBe(selected)
  })
  test.each([
    [{ fieldSelector: 'spec.priority=1' }, 'field label not supported: spec.priority'],
    [{ labelSelector: 'a b=c' }, "unable to parse requirement: found 'b', expected: in, notin, =, ==, !=, gt, lt"],
    [{ fieldSelector: 'foo' }, "invalid selector: 'foo'; can't understand 'foo'"],
  ])('reports an invalid selector: %o', (options, message) => {
    const status = parse(options)
    expect(isSelectionPredicate(status) ? undefined : status.message).toBe(message)
  })
})
