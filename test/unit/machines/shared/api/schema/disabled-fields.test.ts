import { expect, test } from 'vitest'
import { dropImageVolumes, omitFields } from '#api/schema/omit-fields'

test('returns the same object when there is nothing to drop', () => {
  const spec = { containers: [], volumes: [{ name: 'a', emptyDir: {} }] }
  expect(omitFields(spec, 'hostUsers')).toBe(spec)
  expect(dropImageVolumes(spec)).toBe(spec)
})
test('drops image volumes and their mounts', () => {
  const volumes = [
    { name: 'a', emptyDir: {} },
    { name: 'b', image: { reference: 'x' } },
  ]
  const mounts = [{ name: 'a' }, { name: 'b' }]
  expect(
    dropImageVolumes({ volumes, containers: [{ volumeMounts: mounts }, { volumeMounts: [{ name: 'b' }] }, {}] }),
  ).toEqual({ volumes: volumes.slice(0, 1), containers: [{ volumeMounts: [{ name: 'a' }] }, {}, {}] })
})
