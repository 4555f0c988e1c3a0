import { describe, expect, test } from 'vitest'
import { parseSchedulerConfiguration } from '#machines/control-plane/kube-scheduler/configuration/configuration'
import { formatConfigProblem } from '#machines/control-plane/kube-scheduler/configuration/field-reader'

const parse = (extenders: readonly object[], permitPlugins: readonly string[] = [], fields: object = {}) => {
  const kind = { apiVersion: 'kubescheduler.config.k8s.io/v1', kind: 'KubeSchedulerConfiguration' }
  return parseSchedulerConfiguration({ ...kind, extenders, ...fields }, permitPlugins)
}
const gpu = { name: 'example.com/gpu', ignoredByScheduler: true }

describe('extenders', () => {
  test('get defaults, and ignorable ones are ordered last', () => {
    const { configuration } = parse([
      { urlPrefix: 'http://a', ignorable: true, httpTimeout: '1m0.5s' },
      { urlPrefix: 'http://b', filterVerb: 'filter', managedResources: [gpu] },
    ])
    expect(
      configuration?.extenders.map((extender) => [extender.urlPrefix, extender.httpTimeoutMs, extender.filterVerb]),
    ).toEqual([
      ['http://b', 5_000, 'filter'],
      ['http://a', 60_500, ''],
    ])
    expect(configuration?.profiles[0]?.args.NodeResourcesFit.ignoredResources).toEqual(['example.com/gpu'])
  })
  test.each([
    [[{ prioritizeVerb: 'p' }], 'extenders[0].weight: Invalid value: 0: must have a positive weight applied to it'],
    [
      [{ bindVerb: 'b' }, { bindVerb: 'b' }],
      'extenders: Invalid value: "found 2 extenders implementing bind": only one extender can implement bind',
    ],
    [
      [{ managedResources: [gpu] }, { managedResources: [gpu] }],
      'extenders[1].managedResources[0].name: Invalid value: "example.com/gpu": duplicate extender managed resource name',
    ],
    [[{ httpTimeout: 'soon' }], 'extenders[0].httpTimeout: Invalid value: "soon": expected a duration like 5s'],
    [[{ url: 'x' }], 'extenders[0].url: unknown field "extenders[0].url"'],
  ])('that are invalid are reported with their field path: %o', (extenders, message) => {
    expect(parse(extenders).problems.map(formatConfigProblem)).toEqual([message])
  })
})
test('custom Permit plugins can be enabled only at the permit extension point', () => {
  const profiles = (point: string) => ({ profiles: [{ plugins: { [point]: { enabled: [{ name: 'gang' }] } } }] })
  expect(parse([], ['gang'], profiles('permit')).configuration?.profiles[0]?.plugins.permit).toMatchObject([
    { name: 'gang' },
  ])
  expect(parse([], ['gang'], profiles('filter')).problems.map(formatConfigProblem)).toEqual([
    'profiles[0].plugins.filter.enabled[0]: plugin "gang" does not extend filter',
  ])
  expect(parse([], [], profiles('permit')).problems.map(formatConfigProblem)).toEqual([
    'profiles[0].plugins.permit.enabled[0]: plugin "gang" does not exist',
  ])
})
