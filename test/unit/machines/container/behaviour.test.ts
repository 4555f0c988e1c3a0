import { describe, expect, test } from 'vitest'
import { listBehaviourAnnotationErrors, parseBehaviourAnnotation } from '#api/meta/behaviour-annotation'
import { getContainerHealth, getServedHttpStatus, resolveImageBehaviour } from '#machines/container/behaviour'

describe('resolveImageBehaviour', () => {
  test('merges the matching behaviours and the built-in profile', () => {
    const behaviours = [
      { image: 'shop/api:v2', exits: { afterMs: 5, code: 1 } },
      { image: 'shop/*', readyAfterMs: 9 },
    ]
    expect(resolveImageBehaviour(behaviours, 'docker.io/shop/api:v2')).toMatchObject({
      exits: { code: 1 },
      readyAfterMs: 9,
      pull: 'available',
    })
    expect(resolveImageBehaviour(behaviours, 'docker.io/shop/web:v1').exits).toBeUndefined()
    expect(resolveImageBehaviour([], 'docker.io/library/nginx:1.27')).toMatchObject({
      serves: [{ port: 80 }],
      sizeBytes: 72_000_000,
    })
  })
  test('matches on the command', () => {
    const behaviours = [{ image: '*', command: '*migrate*', exits: { afterMs: 5, code: 0 } }]
    expect(resolveImageBehaviour(behaviours, 'a/b:1', 'rake migrate --all').exits).toBeDefined()
    expect(resolveImageBehaviour(behaviours, 'a/b:1', 'rake serve').exits).toBeUndefined()
  })
  test('gives the annotation the highest priority', () => {
    expect(resolveImageBehaviour([{ image: '*', readyAfterMs: 1 }], 'a/b:1', '', 'readyAfter: 5s').readyAfterMs).toBe(
      5_000,
    )
  })
})

describe('parseBehaviourAnnotation', () => {
  test.each([
    ['readyAfter: 300ms', { readyAfterMs: 300 }],
    ['startAfter: 2s\nrequestTime: 20ms', { startMs: 2_000, requestMs: 20 }],
    ['exitAfter: 10s; exitCode: 1', { exits: { afterMs: 10_000, code: 1 } }],
    ['oomAfter: 30s', { exits: { afterMs: 30_000, code: 137, oomKilled: true } }],
    ['termAfter: 3s; termCode: 143', { onTerm: { afterMs: 3_000, code: 143 } }],
    ['termCode: 2', { onTerm: { afterMs: 10, code: 2 } }],
    ['ignoresTerm: true', { onTerm: 'ignored' }],
    [
      'failsAfter: 1m; recoversAfter: 90s',
      {
        health: [
          { afterMs: 60_000, is: 'failing' },
          { afterMs: 90_000, is: 'healthy' },
        ],
      },
    ],
    ['hangsAfter: 1s', { health: [{ afterMs: 1_000, is: 'unresponsive' }] }],
    [
      'serves: 8080 9090/healthz=503 81=404',
      { serves: [{ port: 8080 }, { port: 9090, paths: { '/healthz': 503 } }, { port: 81, status: 404 }] },
    ],
    ['cpu: 1.5; memory: 1Ki', { cpuMillis: 1_500, memoryBytes: 1_024 }],
    ['log: listening', { logs: [{ afterMs: 0, text: 'listening\n' }] }],
    ['{"readyAfter": "5s", "termCode": 1}', { readyAfterMs: 5_000, onTerm: { afterMs: 10, code: 1 } }],
    ['nonsense', {}],
  ])('%s', (text, behaviour) => {
    expect(parseBehaviourAnnotation(text)).toEqual(behaviour)
  })
})

test('health depends on the time since the container started', () => {
  const behaviour = resolveImageBehaviour(
    [
      {
        image: '*',
        readyAfterMs: 5,
        health: [
          { afterMs: 10, is: 'failing' },
          { afterMs: 20, is: 'healthy' },
        ],
      },
    ],
    'a',
  )
  expect([0, 5, 10, 20].map((age) => getContainerHealth(behaviour, age))).toEqual([
    'connection-refused',
    'healthy',
    'failing',
    'healthy',
  ])
})

test('a port that is not served has no status', () => {
  const behaviour = resolveImageBehaviour(
    [{ image: '*', serves: [{ port: 80, status: 201, paths: { '/x': 404 } }] }],
    'a',
  )
  expect([
    getServedHttpStatus(behaviour, 80, '/'),
    getServedHttpStatus(behaviour, 80, '/x'),
    getServedHttpStatus(behaviour, 81, '/'),
  ]).toEqual([201, 404, undefined])
  expect(getServedHttpStatus(resolveImageBehaviour([], 'a'), 9, '/')).toBe(200)
})

test.each([
  ['exitCode: 256', 'exitCode: expected a whole number from 0 to 255, but got 256'],
  ['serves: 80 70000', 'serves: expected a whole number from 1 to 65535, but got 70000'],
  ['serves: 80/healthz=5', 'serves: expected a whole number from 100 to 599, but got 5'],
  ['memory: -1Ki', 'memory: expected a quantity such as 4Mi or 2Gi, but got a string of another form'],
])('the annotation entry "%s" is reported and ignored, as no profile could hold it', (entry, error) => {
  expect(listBehaviourAnnotationErrors(`readyAfter: 1s; ${entry}`)).toEqual([error])
  expect(resolveImageBehaviour([], 'a', '', entry)).toEqual(resolveImageBehaviour([], 'a'))
})

test('the entries of serves for one port add up', () => {
  const behaviour = resolveImageBehaviour([], 'a', '', 'serves: 80/a=404 80=403 80/b=500')
  expect(['/a', '/b?x=1', '/c'].map((path) => getServedHttpStatus(behaviour, 80, path))).toEqual([404, 500, 403])
})
