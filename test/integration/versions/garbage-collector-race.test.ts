import { expect, test } from 'vitest'
import { defineController, scenario } from '#runtime/public-api/index'
import { exploreFaults } from '#runtime/public-api/testing'

const controller = defineController({
  for: { group: 'example.com', kind: 'App' },
  owns: ['configmaps'],
  reconcile(app, { client, setControllerReference }) {
    client.apply(setControllerReference({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'shop' } }))
    if (!app.status?.ready) client.updateStatus({ ...app, status: { ready: true } })
  },
})

test.each([
  ['1.33', true],
  ['1.34', false],
] as const)(
  'in %s, an adoption that races with the collector passes, with a warning: %s',
  (kubernetesVersion, warns) => {
    const recreation = scenario(
      'an App is created again',
      { nodes: 0, kubernetesVersion, controllers: [controller] },
      (t) => {
        const create = () => {
          t.apply({ apiVersion: 'example.com/v1', kind: 'App', metadata: { name: 'shop' } })
          t.runUntil((c) => Object(c.get('apps', 'shop')).status?.ready === true)
        }
        create()
        t.kubectl.delete('app/shop')
        t.runUntil((c) => !c.exists('configmaps', 'shop'))
        create()
      },
    )
    const { status, failures, warnings } = exploreFaults(recreation, { depth: 1, faults: ['hold-request'] })
    expect({ status, failures }).toEqual({ status: 'passed', failures: [] })
    expect(warnings.some(({ message }) => message.includes('kubernetes/issues/114603'))).toBe(warns)
  },
)
