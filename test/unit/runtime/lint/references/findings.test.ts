import { expect, test } from 'vitest'
import { core, deployment, lint, listDetails } from '../lint.ts'

test.each([
  ['b', ['mounts the subPath b of the ConfigMap web']],
  ['a', []],
])('a container mounts the subPath %s of a ConfigMap with the key a', (subPath, details) => {
  const container = `image: shop/web:1, volumeMounts: [{ name: v, mountPath: /a, subPath: ${subPath} }]`
  const web = deployment('web', container, 'volumes: [{ name: v, configMap: { name: web } }]')
  expect(listDetails('broken-reference', web, core('ConfigMap', 'web', 'data: { a: b }'))).toEqual(details)
})

test('the unexpanded variables of a workload are one problem', () => {
  const web = deployment('web', "image: shop/web:1, args: ['$(DB_HOST)', '$(DB_USER)']")
  expect(lint('unexpanded-variable', web)).toMatchObject([
    {
      message: expect.stringMatching(/^it uses \$\(DB_HOST\)/),
      evidence: [expect.any(String), expect.stringContaining('DB_USER')],
    },
  ])
  expect(lint('unexpanded-variable', deployment('web'))).toEqual([])
})
