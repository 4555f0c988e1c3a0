import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { type ContainerFileSystem, createTextFile, emptyFileSystem } from '#machines/container/files'
import {
  CTRL_C,
  closeTerminal,
  connectToShellPort,
  getNextShellWakeTime,
  interruptTerminal,
  isProcessRunning,
  isSimulatedCommand,
  killExecProcess,
  runShellUntil,
  type ShellRunOutput,
  type ShellState,
  sendTerminalInput,
  signalMainProcess,
  startExecProcess,
  startShell,
} from '#machines/container/shell/shell'

const at = 1_000_000

const mainProcess = (command: readonly string[], files: ContainerFileSystem = emptyFileSystem) => ({
  argv: command,
  variables: { A: 'one' },
  directory: '/',
  hostname: 'web-0',
  files,
  hasOtherPrograms: false,
  now: at,
})

interface ScriptResult {
  readonly exitCode: number | undefined
  readonly tookMs: number
  readonly log: string
  readonly state: ShellState
}

/** Runs a script for up to an hour. */
function runScript(script: string | readonly string[], files?: ContainerFileSystem): ScriptResult {
  let [state, result] = startShell(mainProcess(typeof script === 'string' ? ['sh', '-c', script] : script, files))
  let log = getOutputText(result)
  for (
    let wake = getNextShellWakeTime(state);
    wake !== undefined && wake < at + 3_600_000;
    wake = getNextShellWakeTime(state)
  ) {
    ;[state, result] = runShellUntil(state, wake)
    log += getOutputText(result)
  }
  return { exitCode: state.exitCode, tookMs: state.now - at, log, state }
}
const getOutputText = ({ output }: ShellRunOutput): string => output.map(({ text }) => text).join('')

describe('exit code, duration and log of scripts', () => {
  test.each<[string | string[], number | undefined, number, string]>([
    ['exit 0', 0, 0, ''],
    ['sleep 1; exit 7', 7, 1_000, ''],
    ['true', 0, 0, ''],
    ['sleep 4', 0, 4_000, ''],
    ['sleep 0.5m', 0, 30_000, ''],
    ['echo dbg', 0, 0, 'dbg\n'],
    ['nosuchcmd', 127, 0, 'sh: nosuchcmd: not found\n'],
    ['echo not yet; exit 1', 1, 0, 'not yet\n'],
    ['touch /ok; sleep 6; rm /ok; cat /ok', 1, 6_000, "cat: can't open '/ok': No such file or directory\n"],
    [
      'for i in $(seq 1 3); do echo out $i; echo err $i >&2; sleep 0.05; done',
      0,
      150,
      'out 1\nerr 1\nout 2\nerr 2\nout 3\nerr 3\n',
    ],
    ['n=$(cat /s/n 2>/dev/null || echo 0); n=$((n+1)); echo $n; [ $n -ge 4 ] || exit 1', 1, 0, '1\n'],
    ['[ -e /s/x ] && exit 0; exit 1', 1, 0, ''],
    ['sleep 1; sh -c "kill -9 \\$PPID"; sleep 1; exit 9', 9, 2_000, ''],
    ['tail /dev/zero; echo rc=$?; sleep 5; exit 0', 0, 5_300, 'Killed\nrc=137\n'],
    [['tail', '/dev/zero'], 137, 300, ''],
    [['echo', '$(A)', '$A'], 0, 0, '$(A) $A\n'],
    ['echo "$A-${B:-none}" \'$A\' `echo in`', 0, 0, 'one-none $A in\n'],
    ['echo b > /f; echo a >> /f; sort < /f | head -n 1', 0, 0, 'a\n'],
    ['if [ -f /none ]; then echo yes; elif true; then echo elif; else echo no; fi', 0, 0, 'elif\n'],
    ['i=0; while [ $i -lt 3 ]; do i=$((i+1)); [ $i = 2 ] && continue; echo $i; done', 0, 0, '1\n3\n'],
    ['until false; do break; done; echo $?', 0, 0, '0\n'],
    ['case abc in x) echo x;; a*|b) echo a;; esac', 0, 0, 'a\n'],
    ['(A=two; echo $A); echo $A', 0, 0, 'two\none\n'],
    ['{ echo a; echo b; } > /f; wc -l < /f', 0, 0, '2\n'],
    ['! true; echo $?', 0, 0, '1\n'],
    ['trap "echo bye" EXIT; exit 3', 3, 0, 'bye\n'],
    ['sleep 5 & sleep 1; wait $!; echo done', 0, 5_000, 'done\n'],
    ['sleep 2 & kill $!; wait $!; echo $?', 0, 0, '143\n'],
    ['exec sleep 3', 0, 3_000, ''],
    ['echo "unfinished', undefined, 0, 'sh: not simulated: syntax error: unterminated double quote\n'],
    ['if true', undefined, 0, "sh: not simulated: syntax error: expected 'then'\n"],
    ['echo $((7 / 0))', 2, 0, 'sh: divide by zero\n'],
    ['mkdir -p /w; echo hi > /w/ok; ls /w; cat /w/ok', 0, 0, 'ok\nhi\n'],
    ['date +%s', 0, 0, '1000\n'],
    ['env | grep -c A', 0, 0, '1\n'],
    ['hostname; pwd; cd /tmp; pwd', 0, 0, 'web-0\n/\n/tmp\n'],
    ['export X=5; sh -c "echo $X"', 0, 0, '5\n'],
    ['printf "%s-%d\\n" a 3', 0, 0, 'a-3\n'],
    ['echo hello | tr a-z x; echo abc | sed s/b/X/', 0, 0, 'xxxxx\naXc\n'],
    ['eval "echo evaluated"', 0, 0, 'evaluated\n'],
    ['timeout 2 sleep 10; echo $?', 0, 2_000, '143\n'],
    ['echo a; # a comment\necho b \\\n c', 0, 0, 'a\nb c\n'],
  ])('%s', (script, code, tookMs, log) => {
    expect(runScript(script)).toMatchObject({ exitCode: code, tookMs, log })
  })
})

test('a busy loop is throttled instead of hanging the simulator', () => {
  const [state] = startShell(mainProcess(['sh', '-c', 'while :; do :; done']))
  expect(getNextShellWakeTime(state)).toBe(at + 1_000)
})

test('PID 1 ignores an unhandled SIGTERM but is killed by SIGKILL', () => {
  const [state] = startShell(mainProcess(['sleep', '3600']))
  expect(signalMainProcess(state, at + 5, 'TERM')[0].exitCode).toBeUndefined()
  expect(signalMainProcess(state, at + 5, 'KILL')[0].exitCode).toBe(137)
})

test('a trapped signal interrupts wait', () => {
  const [state] = startShell(mainProcess(['sh', '-c', 'trap "sleep 2; exit 3" TERM; sleep 3600 & wait']))
  const [stopping] = signalMainProcess(state, at + 10, 'TERM')
  expect(getNextShellWakeTime(stopping)).toBe(at + 2_010)
  expect(runShellUntil(stopping, at + 2_010)[0].exitCode).toBe(3)
})

test('a trap waits for the command in the foreground', () => {
  const [state] = startShell(mainProcess(['sh', '-c', 'trap "exit 0" TERM; sleep 30']))
  const [stopping] = signalMainProcess(state, at + 10, 'TERM')
  expect(stopping.exitCode).toBeUndefined()
  expect(runShellUntil(stopping, at + 30_000)[0].exitCode).toBe(0)
})

test('an empty trap ignores the signal', () => {
  const [state] = startShell(mainProcess(['sh', '-c', 'trap "" TERM; while true; do sleep 1; done']))
  const [stopping] = signalMainProcess(state, at + 10, 'TERM')
  expect(runShellUntil(stopping, at + 20_000)[0].exitCode).toBeUndefined()
})

test('an exec sees the files of the container and returns its own output', () => {
  const [state] = startShell(mainProcess(['sh', '-c', 'touch /ok; sleep 100']))
  const [, { finished }, pid] = startExecProcess(state, at + 1, {
    argv: ['cat', '/ok', '/nope'],
    variables: {},
    directory: '/',
  })
  expect(finished).toEqual([
    { pid, exitCode: 1, stdout: '', stderr: "cat: can't open '/nope': No such file or directory\n" },
  ])
})

test('an exec that takes too long is killed', () => {
  const [state] = startShell(mainProcess(['sleep', '3600']))
  const [running, , pid] = startExecProcess(state, at, { argv: ['sleep', '10'], variables: {}, directory: '/' })
  expect(getNextShellWakeTime(running)).toBe(at + 10_000)
  expect(getNextShellWakeTime(killExecProcess(running, at + 1_000, pid)[0])).toBe(at + 3_600_000)
})

test('httpd serves the files under its root, on its port only', () => {
  const [state] = startShell(mainProcess(['sh', '-c', 'mkdir -p /w; echo hi > /w/ok; httpd -p 8080 -h /w; sleep 100']))
  expect(connectToShellPort(state, at, 8080, { method: 'GET', target: '/ok' })[2]).toMatchObject({
    status: 200,
    body: 'hi\n',
  })
  expect(connectToShellPort(state, at, 8080, { method: 'GET', target: '/no' })[2]).toMatchObject({ status: 404 })
  expect(connectToShellPort(state, at, 80)[2]).toBeUndefined()
})

test('nc -l responds with its stdin, once per loop iteration', () => {
  const loop = 'while true; do printf "HTTP/1.0 500 no\\r\\nContent-Length: 5\\r\\n\\r\\noops\\n" | nc -l -p 8085; done'
  const [state] = startShell(mainProcess(['sh', '-c', loop]))
  const [next, , served] = connectToShellPort(state, at, 8085)
  expect(served).toEqual({ status: 500, body: 'oops\n' })
  expect(connectToShellPort(next, at, 8085)[2]).toEqual(served)
})

test('nc -e sends no response and refuses connections while its program runs', () => {
  const [state] = startShell(mainProcess(['sh', '-c', 'while true; do nc -l -p 8084 -e sleep 30; done']))
  const [busy, , served] = connectToShellPort(state, at, 8084)
  expect(served).toBe('no-response')
  expect(connectToShellPort(busy, at + 1_000, 8084)[2]).toBeUndefined()
  expect(connectToShellPort(runShellUntil(busy, at + 30_000)[0], at + 30_000, 8084)[2]).toBe('no-response')
})

test('writes fail on a read-only volume and are reported on a writable one', () => {
  const mount = {
    path: '/v',
    volume: 'v',
    subPath: '',
    readOnly: true,
    files: SortedMap.of([['/k', createTextFile('one')]]),
  }
  const files = { ...emptyFileSystem, mounts: [mount] }
  expect(runScript('cat /v/k; echo x > /v/f; echo rc=$?', files).log).toBe(
    "onesh: can't create /v/f: Read-only file system\nrc=1\n",
  )
  const [, { changes }] = startShell(
    mainProcess(['sh', '-c', 'echo x > /v/f'], { ...files, mounts: [{ ...mount, readOnly: false }] }),
  )
  expect(changes.at(-1)).toEqual({ volume: 'v', path: '/f', file: createTextFile('x\n') })
})

test('simulated commands are recognized with or without a path', () => {
  expect([['sleep', '1'], ['/bin/sh'], ['nginx'], []].map((argv) => isSimulatedCommand(argv))).toEqual([
    true,
    true,
    false,
    false,
  ])
})

describe('an interactive shell', () => {
  const openTerminal = () =>
    startExecProcess(startShell(mainProcess(['sleep', '1d']))[0], at, {
      argv: ['sh'],
      variables: { A: 'one' },
      directory: '/',
      terminal: true,
    })
  const getPromptOutput = ({ prompted }: ShellRunOutput) => prompted.map(({ stdout }) => stdout).join('')

  test('prompts after each line and keeps its state between lines', () => {
    const [shell, greeting, pid] = openTerminal()
    expect(getPromptOutput(greeting)).toBe('/ # ')
    const [afterCd, first] = sendTerminalInput(shell, at, pid, 'cd /tmp; B=two\n')
    expect(getPromptOutput(first)).toBe('/tmp # ')
    expect(getPromptOutput(sendTerminalInput(afterCd, at, pid, 'echo $A $B; nothing\n')[1])).toBe(
      'one two\nsh: nothing: not found\n/tmp # ',
    )
    expect(getPromptOutput(sendTerminalInput(afterCd, at, pid, 'fi\n')[1])).toContain('syntax error')
  })
  test('prompts for the rest of a command, which Ctrl-C discards', () => {
    const [shell, , pid] = openTerminal()
    const [open, first] = sendTerminalInput(shell, at, pid, 'echo a\necho b \\\n')
    expect(getPromptOutput(first)).toBe('a\n> ')
    expect(getPromptOutput(sendTerminalInput(open, at, pid, 'c\n')[1])).toBe('b c\n/ # ')
    expect(getPromptOutput(sendTerminalInput(open, at, pid, CTRL_C)[1])).toBe('/ # ')
    expect(closeTerminal(open, at, pid)[1].finished).toMatchObject([{ stdout: '' }])
  })
  test('exits on the exit command or when the terminal is closed', () => {
    const [shell, , pid] = openTerminal()
    expect(sendTerminalInput(shell, at, pid, 'exit 3\n')[1].finished).toMatchObject([{ pid, exitCode: 3 }])
    const [busy] = sendTerminalInput(shell, at, pid, 'sleep 100 | cat\n')
    const [closed, { finished }] = closeTerminal(busy, at, pid)
    expect(finished).toMatchObject([{ pid, exitCode: 0 }])
    expect([isProcessRunning(busy, pid), isProcessRunning(closed, pid), closed.processes.length]).toEqual([
      true,
      false,
      1,
    ])
    expect(closeTerminal(closed, at, pid)[1].finished).toEqual([])
  })
  test('aborts the running command on Ctrl-C and prompts again', () => {
    const [shell, , pid] = openTerminal()
    const [busy, { prompted }] = sendTerminalInput(shell, at, pid, 'sleep 100 | cat; echo never\n')
    expect(prompted).toEqual([])
    expect(sendTerminalInput(busy, at, pid, 'echo too early\n')[1].prompted).toEqual([])
    const [free, again] = interruptTerminal(busy, at + 1, pid)
    expect(getPromptOutput(again)).toBe('/ # ')
    expect(free.processes).toHaveLength(2)
    expect(interruptTerminal(free, at + 2, pid)[1].prompted).toEqual([])
  })
})

test('tar extracts its own archives and creates parent directories', () => {
  const run = (state: ShellState, argv: readonly string[], stdin = '') =>
    startExecProcess(state, at, { argv, variables: {}, directory: '/', stdin })
  const [state] = startShell(
    mainProcess(['sh', '-c', 'mkdir -p /a/b /c; echo grüße > /a/b/f; seq 200 > /a/g; sleep 1d']),
  )
  const [, { finished }] = run(state, ['tar', 'cf', '-', '/a'])
  const archive = finished[0]?.stdout ?? ''
  expect(new TextEncoder().encode(archive).length % 512).toBe(0)
  const [copied] = run(state, ['tar', '-xmf', '-', '-C', '/c'], archive)
  expect(run(copied, ['cat', '/c/a/b/f', '/c/a/g'])[1].finished[0]?.stdout).toMatch(/^grüße\n1\n2\n[^]*200\n$/)
  expect(run(state, ['tar', 'cf', '-', '/no'])[1].finished).toMatchObject([
    { exitCode: 1, stderr: 'tar: /no: No such file or directory\ntar: error exit delayed from previous errors\n' },
  ])
  const readOnlyState = { ...state, files: { ...state.files, readOnly: true } }
  expect(run(readOnlyState, ['tar', 'xf', '-'], archive)[1].finished[0]?.stderr).toContain('Read-only file system')
})
