import { expect, test } from 'vitest'
import { findBuiltInImageBehaviour } from '#machines/container/images'

test.each([
  'redis',
  'redis:alpine',
  'redis:7.test',
  'docker.io/library/redis:7@sha256:ab',
  'public.ecr.aws/docker/library/redis:7',
])('%s is Redis', (image) => {
  expect(findBuiltInImageBehaviour(image)?.serves).toEqual([{ port: 6_379 }])
  expect(findBuiltInImageBehaviour(image)?.toolsOnly).toBeUndefined()
})

test.each(['missing', 'private', 'denied', 'broken', 'flaky'])(
  'the folder %s of a .test registry selects the pull',
  (pull) => {
    expect(findBuiltInImageBehaviour(`example.test/${pull}/app`)?.pull).toBe(pull)
  },
)

test.each([
  'golang:alpine',
  'alpine/git',
  'mongo-express',
  'oliver006/redis_exporter',
  'example.com/nginx',
  'r.testing.io/missing/a',
  'constructor',
])('%s has no profile', (image) => {
  expect(findBuiltInImageBehaviour(image)).toBeUndefined()
})
