import { expect, test } from 'vitest'
import { core, createView, deployment, findRule, lint, listDetails } from '../lint.ts'

test('a copy of an object is reported once', () => {
  const web = core('ConfigMap', 'web')
  expect(lint('repeated-object', web, web)).toMatchObject([{ object: 'ConfigMap/default/web' }])
  expect(lint('repeated-object', web, core('ConfigMap', 'api'))).toEqual([])
})

test.each([
  [8080, ['8080']],
  [30080, []],
])('a Service has asked for the node port %i', (port, details) => {
  const annotations = `{ orrery.dev/original-addresses: '{"nodePorts":[${port}]}' }`
  const service = `{ apiVersion: v1, kind: Service, metadata: { name: web, annotations: ${annotations} } }`
  expect(listDetails('node-port-range', service)).toEqual(details)
})

test('an entry that kustomize has ignored is reported with the image that may be meant', () => {
  const view = createView(deployment('web'))
  const ignoredImages = [{ name: 'web', place: 'kustomization.yaml', similarName: 'shop/web' }]
  const manifests = view.manifests.map((each) => ({
    ...each,
    source: each.source && { ...each.source, ignoredImages },
  }))
  expect(findRule('ignored-image').detect(view)).toEqual([])
  expect(findRule('ignored-image').detect({ ...view, manifests })).toMatchObject([
    { detail: 'web', fix: expect.stringContaining('shop/web') },
  ])
})
