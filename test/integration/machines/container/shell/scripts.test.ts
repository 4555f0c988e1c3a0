import { describe, expect, test } from 'vitest'
import { emptyFileSystem } from '#machines/container/files'
import {
  connectToShellPort,
  type MainProcessOptions,
  runShellUntil,
  signalMainProcess,
  startExecProcess,
  startShell,
} from '#machines/container/shell/shell'

const sh = (script: string) => ['sh', '-c', script]
const environment = { variables: {}, directory: '/' }

function run(argv: readonly string[], overrides: Partial<MainProcessOptions> = {}, forMs = 5_000) {
  const container = { hostname: 'web', files: emptyFileSystem, hasOtherPrograms: false, now: 0 }
  const [started, first] = startShell({ argv, ...environment, ...container, ...overrides })
  const [state, rest] = runShellUntil(started, forMs)
  const stdout = [...first.output, ...rest.output].flatMap(({ stream, text }) => (stream === 'stdout' ? [text] : []))
  const features = [...new Set([...first.assumptions, ...rest.assumptions].map(({ feature }) => feature))]
  return { state, result: { code: state.exitCode, stdout: stdout.join(''), features } }
}

test.each([
  [['sh', '/missing.sh'], 2, ''],
  [sh('cd /tmp; echo a > __proto__; cat __proto__; toString'), 127, 'a\n'],
])('%j fails on a base image, with an explanation', (argv, code, stdout) => {
  expect(run(argv, { image: 'busybox' }).result).toEqual({ code, stdout, features: ['base-image'] })
})

describe('an unknown program', () => {
  const job = { hasOtherPrograms: true, unknownProgram: { exits: { afterMs: 2_000, code: 0 } } }

  test.each([
    ['a=(1 2)', 'shell-syntax'],
    [': ${JAVA_HOME:?}', 'shell-syntax'],
    ['mv /a/* /b', 'shell-syntax'],
    ['set -u; echo $JAVA_HOME', 'shell-syntax'],
    ["grep '\\(a\\)\\1'", 'shell-syntax'],
    ['. /app/env.sh', 'unknown-program'],
    ['a=$(version)', 'unknown-program'],
    ['dig web | grep ok', 'network-client'],
  ])('replaces the whole script at %j', (script, feature) => {
    expect(run(sh(`${script}; exit 9`), job).result).toMatchObject({ code: 0, features: [feature] })
  })
  test('lets the script continue when its output is not needed', () => {
    const expected = { code: 9, features: ['unknown-program'] }
    expect(run(sh('sh /app/migrate.sh; exit 9'), job).result).toMatchObject(expected)
    expect(run(sh('set -e; chown 1 /tmp; exit 9')).result).toMatchObject(expected)
  })
  test.each([
    ['exec server', 3],
    ['server', 3],
    ['echo server > /tmp/s; sh /tmp/s', undefined],
    ['echo exec server > /tmp/s; sh /tmp/s', 3],
    ['echo alias > /tmp/s; sh /tmp/s', 3],
    ['server; echo stopped', undefined],
  ])('receives SIGTERM only as the first process: %s', (script, code) => {
    const { state } = run(sh(script), { hasOtherPrograms: true, unknownProgram: { onTerm: { afterMs: 10, code: 3 } } })
    expect(runShellUntil(signalMainProcess(state, 5_000, 'TERM')[0], 6_000)[0].exitCode).toBe(code)
  })
})

describe('a pipeline whose writer never ends', () => {
  const ticks = 'while :; do echo a; sleep 2; done'

  test.each(['cat', 'grep a', 'tee /tmp/log', 'sed s/b/c/', 'cut -c1 | tr b c', 'while read l; do echo $l; done'])(
    'streams through %s',
    (reader) => {
      const expected = { code: undefined, stdout: 'a\na\na\n', features: [] }
      expect(run(sh(`${ticks} | ${reader}`)).result).toEqual(expected)
      expect(run(sh(`touch /f; ${ticks} >> /f & tail -f /f | ${reader}`)).result).toEqual(expected)
    },
  )
  test.each(['grep -n a', 'sed 1d', 'uniq', 'sh'])('is reported if %s holds its output back', (reader) => {
    expect(run(sh(`${ticks} | ${reader}`)).result.features).toEqual(['shell-limit'])
  })
  test('goes on when the reader is an unknown program', () => {
    const { code, features } = run(sh(`${ticks} | gzip`)).result
    expect([code, features[0]]).toEqual([undefined, 'unknown-program'])
  })
})

test.each([
  ['alpine:3', []],
  ['debian:12', ['shell-syntax']],
  ['example.com/app', ['tool-variant']],
])('an extension of `sh` in %s raises %j', (image, features) => {
  for (const script of ['[[ a ]]', 'echo ${a:1}', 'true &> /dev/null', 'set -o pipefail'])
    expect(run(sh(script), { image }).result.features).toEqual(features)
})

test('output to a file that was moved while open is reported', () => {
  expect(run(sh('exec > /f; mv /f /g; echo a')).result.features).toEqual(['shell-limit'])
})

test('a pattern may match more in a directory of the image', () => {
  expect(run(sh('echo /etc/*')).result.features).toEqual(['image-file'])
  expect(run(sh('echo /tmp/* [INFO] ready? http://web/?a')).result.features).toEqual([])
})

test('printenv prints only exported variables, and nohup ignores SIGHUP', () => {
  const script = `a=1; export b=2; printenv a b; echo $?; nohup sh -c 'kill -HUP $$; echo alive'; :`
  expect(run(sh(script)).result).toEqual({ code: 0, stdout: '2\n1\nalive\n', features: [] })
})

describe('work is bounded', () => {
  test.each(
    Object.entries({
      'sleep 0': 'while :; do sleep 0; done',
      'usleep 1': 'while :; do usleep 1; done',
      'endless seq': 'seq 1 0 2 > /dev/null',
      yes: 'yes',
      'string doubling': 'a=x; while :; do a=$a$a; done',
      'file doubling': 'echo x > /f; while :; do cat /f /f >> /f; done',
      'argument doubling': 'set -- a; while :; do set -- "$@" "$@"; done',
      'sed growth': 'a=xx; while :; do a=$(echo $a | sed "s/x/$a/g"); done',
      recursion: 'a=\'eval "$a"; :\'; eval "$a"',
      'function recursion': 'f() { f; }; f',
      'recursive arithmetic': 'a=a; echo $((a))',
      'brace expansion': 'bash -c "echo {1..999}{1..999}"',
      'replacement growth': "bash -c 'a=xx; while :; do a=${a//x/$a}; done'",
      'unread pipe': 'while :; do echo a; done | sleep 1d',
      'nested defaults': `echo ${'${a:-'.repeat(5_000)}${'}'.repeat(5_000)}`,
      'fork bomb': 'echo "sh /f & sh /f &" > /f; sh /f; sleep 1d',
      'signal loop': "trap 'kill $$' TERM; kill $$",
      'nested groups': '{ '.repeat(20_000),
      'nested substitutions': `${'$( '.repeat(20_000)}${')'.repeat(20_000)}`,
      'nested arithmetic': `echo $((${'!'.repeat(20_000)}1))`,
      'large pattern': `grep -E '${'.{999}'.repeat(150)}'`,
    }),
  )('%s, as the command and in an exec', (_, script) => {
    expect(run(sh(script)).result.features).toEqual(['shell-limit'])
    const [state, first] = startExecProcess(run(['sleep', '1d']).state, 5_000, { argv: sh(script), ...environment })
    const [later, rest] = runShellUntil(state, 10_000)
    expect([...first.assumptions, ...rest.assumptions][0]?.feature).toBe('shell-limit')
    expect(later.processes[0]?.blocked).toMatchObject({ until: 86_400_000 })
  })
  test('head reads the start of an endless stream', () => {
    expect(run(sh('seq 1 2000000000 | head -1; yes | head -2')).result).toMatchObject({ code: 0, stdout: '1\ny\ny\n' })
  })
  test('a busy loop starves neither other processes nor probes', () => {
    const { state } = run(sh('{ sleep 1; touch /ok; nc -l -p 80; } & while :; do :; done'))
    expect(startExecProcess(state, 5_000, { argv: ['cat', '/ok'], ...environment })[1].finished).toMatchObject([
      { exitCode: 0 },
    ])
    expect(connectToShellPort(state, 5_000, 80)[2]).toBeDefined()
  })
})
