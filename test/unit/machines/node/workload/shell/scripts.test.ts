import { describe, expect, test } from 'vitest'
import { emptyFileSystem } from '#node/workload/files'
import {
  connectToShellPort,
  type MainProcessOptions,
  runShellUntil,
  signalMainProcess,
  startExecProcess,
  startShell,
} from '#node/workload/shell/shell'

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

test.each<[string[], number, string]>([
  [['sh', '-xc', 'exit 7'], 7, ''],
  [['sh', '-ec', 'false; echo no'], 1, ''],
  [['/bin/sh', '-c', '-e', '--', 'false; echo no'], 1, ''],
  [['sh', '-e', '+e', '-c', 'false; echo yes'], 0, 'yes\n'],
  [['bash', '-euo', 'pipefail', '-c', '(exit 3) | cat; echo no'], 3, ''],
  [['bash', '--norc', '-ec', 'false | cat; echo $(false; echo yes)'], 0, 'yes\n'],
  [['sh', '-uc', 'A=a; echo ${A:-$B} ${B:-b}; echo $B'], 2, 'a b\n'],
  [['sh', '-nc', 'exit 7'], 0, ''],
  [['sh', '-c'], 2, ''],
  [['sh', '-c', 'echo $0 $#; shift; for a in "$@"; do echo $a; done', 'name', 'a', 'b c', 'd'], 0, 'name 3\nb c\nd\n'],
  [['/usr/bin/env', 'A=4', 'sh', '-c', 'exit $A'], 4, ''],
  [sh('echo "exit \\$1" > /tmp/script; sh -e /tmp/script 5'), 5, ''],
  [sh('set -e; false && :; ! true; if (false; echo a); then :; fi; false || { false; echo no; }'), 1, 'a\n'],
  [sh('set -e; sh -c "false; echo a"; x=$(false); echo no'), 1, 'a\n'],
  [sh('if false; then :; fi'), 0, ''],
  [sh('(true); echo $(echo a)'), 0, 'a\n'],
  [['bash', '-c', 'cat /missing &>/dev/null'], 1, ''],
  [sh('echo "a+(b)|" | grep "^a+(b)|$"'), 0, 'a+(b)|\n'],
  [sh("echo aab | grep '^\\(a\\)\\{2\\}b'"), 0, 'aab\n'],
  [sh("echo 'ab 12' | grep -oE 'a|ab|[[:digit:]]+'"), 0, 'ab\n12\n'],
  [sh("echo 1 | grep '[\\d]'"), 1, ''],
  [sh("echo '*]' | grep -x '*[]]'"), 0, '*]\n'],
  [sh('echo ab | grep -vcF a.'), 0, '1\n'],
  [sh("echo a | grep -E '('"), 2, ''],
  [sh(`echo ${'a'.repeat(80)}b | grep -E '^(a+)+$'`), 1, ''],
  [sh("echo a/b | sed 's/\\(a\\)\\/\\(b\\)/\\2$1[&]/'"), 0, 'b$1[a/b]\n'],
  [sh("echo baac > /tmp/script; sed -i -E 's|a*|-|g' /tmp/script; cat /tmp/script"), 0, '-b-c-\n'],
  [sh('case 7x in "*") echo no;; [!0-9]*) echo no;; [0-9]?) echo yes;; esac'), 0, 'yes\n'],
  [sh(`case ${'a'.repeat(80)} in ${'*a'.repeat(30)}b) exit 1;; esac`), 0, ''],
  [sh('echo "[$constructor$__proto__]" $((valueOf + 1)); __proto__=a; b=1; echo $__proto__'), 0, '[] 1\na\n'],
  [sh('test a constructor b'), 2, ''],
])('%j behaves as in a real shell', (argv, code, stdout) => {
  expect(run(argv).result).toEqual({ code, stdout, features: [] })
})

test.each([
  [['sh', '/missing.sh'], 2, ''],
  [sh('cd /tmp; echo a > __proto__; cat __proto__; toString'), 127, 'a\n'],
])('%j fails on a base image, with an explanation', (argv, code, stdout) => {
  expect(run(argv).result).toEqual({ code, stdout, features: ['base-image'] })
})

describe('an unknown program', () => {
  const job = { hasOtherPrograms: true, unknownProgram: { exits: { afterMs: 2_000, code: 0 } } }

  test.each([
    ['f() { :; }', 'shell-syntax'],
    ['cat <<EOF\nEOF\n:', 'shell-syntax'],
    ['[[ -n a ]]', 'shell-syntax'],
    ['echo ${A##*-}', 'shell-syntax'],
    ['echo {1..3}', 'shell-syntax'],
    ['echo $((1 ^ 2))', 'shell-syntax'],
    ['cp /a/* /b', 'shell-syntax'],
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
    ['server; echo stopped', undefined],
  ])('receives SIGTERM only as the first process: %s', (script, code) => {
    const { state } = run(sh(script), { hasOtherPrograms: true, unknownProgram: { onTerm: { afterMs: 10, code: 3 } } })
    expect(runShellUntil(signalMainProcess(state, 5_000, 'TERM')[0], 6_000)[0].exitCode).toBe(code)
  })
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
    expect(connectToShellPort(state, 5_000, 80, '/')[2]).toBeDefined()
  })
})
