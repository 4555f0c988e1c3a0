import { expect, test } from 'vitest'
import { resolveContainerProgram } from '#machines/container/program'

const resolveArgv = (image: string, config: object) =>
  resolveContainerProgram({
    config: { image, metadata: { name: 'c', attempt: 0 }, annotations: {}, envs: [], resources: {}, ...config },
    image,
    behaviours: [],
  } as never).argv

test('a base image runs its shell by default, and args replace it', () => {
  const busybox = 'docker.io/library/busybox:1.36'
  expect(resolveArgv(busybox, {})).toEqual(['sh'])
  expect(resolveArgv(busybox, { args: ['sleep', '1d'] })).toEqual(['sleep', '1d'])
  expect(resolveArgv(busybox, { command: ['sh', '-c'], args: ['ls'] })).toEqual(['sh', '-c', 'ls'])
})
