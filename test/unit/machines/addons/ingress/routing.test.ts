import { expect, test } from 'vitest'
import { isIngressBackendPort } from '#addons/ingress/routing'

test.each([
  [{ number: 80 }, 8080, true],
  [{ name: 'web' }, 8080, true],
  [{ number: 8080 }, 8080, true],
  [{ name: 'http' }, 'http', true],
  [{ number: 8080 }, 'http', false],
  [{ number: 81 }, 8080, false],
])('the backend port %o selects the port web:80 with the target %s: %s', (port, targetPort, expected) => {
  expect(isIngressBackendPort({ name: 'web', port: 80, targetPort }, { name: 'web', port })).toBe(expected)
})
