import { expect, test } from 'vitest'
import { deployment, listDetails } from '../lint.ts'

test.each([
  [8080, ['main PORT']],
  [3000, []],
])('a container that declares the port 3000 has PORT=%i', (port, details) => {
  const container = `image: shop/web:1, ports: [{ containerPort: 3000 }], env: [{ name: PORT, value: '${port}' }]`
  expect(listDetails('port-variable', deployment('web', container))).toEqual(details)
})
