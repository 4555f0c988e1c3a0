import { expect, test } from 'vitest'
import { STOCK_IMAGES } from '#machines/container/images/catalogue'
import { findDatabaseImage } from '#machines/container/images/databases'
import { findImageFacts } from '#machines/container/images/lookup'

test.each([
  'redis',
  'redis:alpine',
  'redis:7.test',
  'docker.io/library/redis:7@sha256:ab',
  'public.ecr.aws/docker/library/redis:7',
])('%s is Redis', (image) => {
  expect(findImageFacts(image).profile?.serves).toEqual([{ port: 6_379 }])
  expect(findImageFacts(image).profile?.toolsOnly).toBeUndefined()
})

test.each(['missing', 'private', 'denied', 'broken', 'flaky'])(
  'the folder %s of a .test registry selects the pull',
  (pull) => {
    expect(findImageFacts(`example.test/${pull}/app`).profile?.pull).toBe(pull)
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
  expect(findImageFacts(image).profile).toBeUndefined()
})

test.each([
  ['alpine:3.20', 'ash'],
  ['postgres:17-alpine', 'ash'],
  ['ghcr.io/acme/api:1.2-alpine3.20-slim@sha256:ab', 'ash'],
  ['registry.example.com:5000/tools/busybox', 'ash'],
  ['ubuntu:24.04', 'dash'],
  ['postgres:17', undefined],
  ['ghcr.io/acme/alpine-tours:1', undefined],
  ['alpine.example.com/api:1', undefined],
  ['acme/api:transalpine', undefined],
  ['acme/busybox/api', undefined],
])('the shell of %s is %s', (image, shell) => {
  expect(findImageFacts(image).shell).toBe(shell)
})

test.each([
  ['redis:8.6.1-alpine3.22', [8, 6, 1]],
  ['localhost:5000/redis', []],
  ['postgres:17@sha256:18ab', [17]],
  ['postgres@sha256:18ab', []],
  ['postgres:alpine3.20', []],
  ['pgvector/pgvector:0.8.0-pg16', [16]],
  ['timescale/timescaledb:2.17.2', []],
])('%s has the version %j', (image, version) => {
  expect(findImageFacts(image).version).toEqual(version)
})

test("a namesake is a data store, but has none of the official image's paths and ports", () => {
  const { isDataStore, database, profile } = findImageFacts('registry.example.com/postgres:17')
  expect({ isDataStore, database, profile }).toEqual({ isDataStore: true })
})

test('each row cites its source, and is found by each of its repositories', () => {
  for (const { source, repositories } of STOCK_IMAGES) {
    expect(source).toMatch(/^https:\/\//)
    for (const repository of repositories) expect(findImageFacts(repository).source, repository).toBe(source)
  }
})

test.each([
  ['redis:7.4', ['/data']],
  ['redis:8.4.2', ['/data']],
  ['redis:8.6-alpine', []],
  ['redis:8.10', []],
  ['redis:8', []],
  ['postgis/postgis:17-3.5', ['/var/lib/postgresql/data']],
  ['bitnamilegacy/mysql:8', []],
])('%s declares the volumes %j', (image, volumes) => {
  expect(findDatabaseImage(image, () => [])?.volumes).toEqual(volumes)
})

test.each([
  ['mariadb:11', [3_306]],
  ['pgvector/pgvector:pg17', [5_432]],
  ['postgis/postgis:17-3.5', [5_432]],
  ['timescale/timescaledb:latest-pg17', [5_432]],
])('%s serves the ports %j', (image, ports) => {
  expect(findImageFacts(image).profile?.serves?.map(({ port }) => port)).toEqual(ports)
})
