import { expect, test } from 'vitest'
import { validateVolumeMounts } from '#api/validation/core/pod/volume-mounts'
import { validateLocalDescendingPath, validateVolumes } from '#api/validation/core/pod/volumes'
import { collectValidationErrors } from '#test/unit/machines/shared/api/validation/collect-errors'

const validate = (...volumes: object[]) =>
  collectValidationErrors((errors) => validateVolumes(errors, 'v', volumes as never))
test.each([
  [{ name: 'a', emptyDir: {} }, []],
  [{ name: 'a' }, ['v[0]: Required value: must specify a volume type']],
  [{ emptyDir: {} }, ['v[0].name: Required value']],
  [
    { name: 'a', emptyDir: {}, hostPath: { path: '/x' } },
    ['v[0].hostPath: Forbidden: may not specify more than 1 volume type'],
  ],
  [
    { name: 'a', emptyDir: { sizeLimit: '-1' } },
    ['v[0].emptyDir.sizeLimit: Forbidden: SizeLimit field must be a valid resource quantity'],
  ],
  [{ name: 'a', hostPath: { path: '' } }, ['v[0].hostPath.path: Required value']],
  [{ name: 'a', hostPath: { path: '/a/../b', type: 'X' } }, 2],
  [{ name: 'a', secret: {} }, ['v[0].secret.secretName: Required value']],
  [{ name: 'a', configMap: { name: '', defaultMode: 1000, items: [{ key: '', path: '/x', mode: -1 }] } }, 5],
  [{ name: 'a', nfs: { server: '', path: 'x' } }, 2],
  [{ name: 'a', persistentVolumeClaim: { claimName: '' } }, 1],
  [
    {
      name: 'a',
      downwardAPI: {
        items: [{ path: '..x' }, { path: 'a', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.name' } }],
      },
    },
    2,
  ],
  [
    { name: 'a', projected: { sources: [{ serviceAccountToken: { path: 'a', expirationSeconds: 10 } }] } },
    [
      'v[0].projected.sources[0].serviceAccountToken.expirationSeconds: Invalid value: 10: may not specify a duration less than 10 minutes',
    ],
  ],
  [
    {
      name: 'a',
      projected: {
        sources: [
          {
            configMap: {
              name: 'b',
              items: [
                { key: 'k', path: 'p' },
                { key: 'l', path: 'p' },
              ],
            },
          },
        ],
      },
    },
    ['v[0].projected: Invalid value: "b": conflicting duplicate paths'],
  ],
  [{ name: 'a', projected: { sources: [{ secret: { name: '' }, configMap: { name: 'c' } }] } }, 2],
  [{ name: 'a', csi: { driver: '' } }, 2],
  [{ name: 'a', ephemeral: {} }, ['v[0].ephemeral.volumeClaimTemplate: Required value']],
  [{ name: 'a', glusterfs: {} }, 2],
])('%j', (volume, expected) => {
  const errors = validate(volume)
  expect(typeof expected === 'number' ? errors.length : errors).toEqual(expected)
})
test('volume names must be unique', () => {
  expect(validate({ name: 'a', emptyDir: {} }, { name: 'a', emptyDir: {} })).toEqual([
    'v[1].name: Duplicate value: "a"',
  ])
})
test('validates the volume name, paths and propagation of a mount', () => {
  const mounts = (volumeMounts: object[], rest = {}) =>
    collectValidationErrors((errors) =>
      validateVolumeMounts(errors, 'm', { volumeMounts, ...rest } as never, new Set(['a'])),
    )
  expect(mounts([{ name: 'a', mountPath: '/x' }])).toEqual([])
  expect(mounts([{ name: 'b', mountPath: '/x' }])).toEqual(['m[0].name: Not found: "b"'])
  expect(mounts([{ name: '', mountPath: '' }])).toHaveLength(3)
  expect(
    mounts([
      { name: 'a', mountPath: '/x' },
      { name: 'a', mountPath: '/x' },
    ]),
  ).toEqual(['m[1].mountPath: Invalid value: "/x": must be unique'])
  expect(mounts([{ name: 'a', mountPath: '/x', subPath: '/y', subPathExpr: 'z' }])).toHaveLength(2)
  expect(mounts([{ name: 'a', mountPath: '/x', mountPropagation: 'Bidirectional' }])).toHaveLength(1)
  expect(
    mounts([{ name: 'a', mountPath: '/x', mountPropagation: 'Bidirectional' }], {
      securityContext: { privileged: true },
    }),
  ).toEqual([])
  expect(mounts([{ name: 'a', mountPath: '/x', mountPropagation: 'X' }])).toHaveLength(1)
})
test('a descending path must be relative and must not contain ..', () => {
  expect(collectValidationErrors((errors) => validateLocalDescendingPath(errors, 'p', 'a/b'))).toEqual([])
  expect(collectValidationErrors((errors) => validateLocalDescendingPath(errors, 'p', '/a/..'))).toHaveLength(2)
})
