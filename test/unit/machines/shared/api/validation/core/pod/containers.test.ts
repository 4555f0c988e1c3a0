import { expect, test } from 'vitest'
import {
  validateContainerImages,
  validateContainers,
  validateInitContainers,
} from '#api/validation/core/pod/containers'
import { collectValidationErrors, FEATURES_1_32 } from '#test/unit/machines/shared/api/validation/collect-errors'

const container = (rest: object = {}) => ({
  name: 'c',
  image: 'i',
  imagePullPolicy: 'Always',
  terminationMessagePolicy: 'File',
  ...rest,
})
const validate = (...containers: object[]) =>
  collectValidationErrors((errors) =>
    validateContainers(errors, 'c', { containers } as never, new Set(), FEATURES_1_32),
  )
const init = (...initContainers: object[]) =>
  collectValidationErrors((errors) =>
    validateInitContainers(
      errors,
      'i',
      { containers: [container()], initContainers } as never,
      new Set(),
      FEATURES_1_32,
    ),
  )

test.each([
  [[container()], []],
  [[], ['c: Required value']],
  [[container({ name: '', image: '' })], ['c[0].name: Required value', 'c[0].image: Required value']],
  [[container(), container()], ['c[1].name: Duplicate value: "c"']],
  [[container({ restartPolicy: 'Always' })], ['c[0].restartPolicy: Forbidden: may not be set for non-init containers']],
  [[container({ imagePullPolicy: '' })], ['c[0].imagePullPolicy: Required value']],
  [[container({ ports: [{ containerPort: 0, protocol: 'TCP' }] })], ['c[0].ports[0].containerPort: Required value']],
  [[container({ ports: [{ containerPort: 80, hostPort: 70_000, protocol: 'X', name: 'WWW' }] })], 4],
  [
    [
      container({
        ports: [
          { containerPort: 80, name: 'a', protocol: 'TCP' },
          { containerPort: 81, name: 'a', protocol: 'TCP' },
        ],
      }),
    ],
    ['c[0].ports[1].name: Duplicate value: "a"'],
  ],
  [
    [
      container({
        ports: [
          { containerPort: 80, hostPort: 80, protocol: 'TCP' },
          { containerPort: 80, hostPort: 80, protocol: 'TCP' },
        ],
      }),
    ],
    ['c[0].ports[1].hostPort: Duplicate value: "TCP//80"'],
  ],
])('%j', (containers, expected) => {
  const errors = validate(...containers)
  expect(typeof expected === 'number' ? errors.length : errors).toEqual(expected)
})
test('an init container needs a unique name and may have probes only as a sidecar', () => {
  expect(init(container({ name: 'i' }))).toEqual([])
  expect(init(container())).toEqual(['i[0].name: Duplicate value: "c"'])
  expect(init(container({ name: 'i', lifecycle: {} }))).toEqual([
    'i[0].lifecycle: Forbidden: may not be set for init containers without restartPolicy=Always',
  ])
  expect(init(container({ name: 'i', restartPolicy: 'Never' }))).toHaveLength(1)
  expect(init(container({ name: 'i', restartPolicy: 'Always', livenessProbe: {} }))).toHaveLength(2)
})
test('rejects whitespace around an image name', () => {
  expect(
    collectValidationErrors((errors) => validateContainerImages(errors, 'c', [{ name: 'c', image: ' i' }])),
  ).toHaveLength(1)
})
