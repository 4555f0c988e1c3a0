import { expect, test } from 'vitest'
import {
  decodeExecStdin,
  encodeExecOutput,
  parsePodExecOptions,
} from '#machines/control-plane/kube-apiserver/http/pods/exec'

const decodeMessages = (messages: readonly Uint8Array[]) =>
  messages.map((message) => [message[0], new TextDecoder().decode(message.slice(1))])

test('parses the command arguments and options from the query', () => {
  const request = { method: 'GET', path: '', headers: { upgrade: 'websocket' } }
  const query = new URLSearchParams('command=sh&command=-c&command=ls+%2F&container=c&stdout=true&stderr=true')
  expect(parsePodExecOptions(request, query)).toEqual({
    command: ['sh', '-c', 'ls /'],
    container: 'c',
    stdin: false,
    stdout: true,
    stderr: true,
    tty: false,
    isUpgrade: true,
  })
  const spdyOptions = parsePodExecOptions(
    { ...request, headers: { upgrade: 'SPDY/3.1' } },
    new URLSearchParams('stdin=True&stdout=False&tty=true'),
  )
  expect(spdyOptions).toEqual({ command: [], stdin: true, stdout: false, stderr: false, tty: true, isUpgrade: true })
})

test('sends stdout and stderr on separate channels, followed by the exit status', () => {
  expect(decodeMessages(encodeExecOutput({ stdout: 'é\n', stderr: '' }))).toEqual([
    [1, 'é\n'],
    [3, '{"metadata":{},"status":"Success"}'],
  ])
  const failure = { status: 'Failure', message: 'm' } as never
  expect(decodeMessages(encodeExecOutput({ stdout: '', stderr: 'no', failure }))).toEqual([
    [2, 'no'],
    [3, '{"metadata":{},"status":"Failure","message":"m"}'],
  ])
})

test('sends no exit status while a shell waits for input', () => {
  expect(decodeMessages(encodeExecOutput({ stdout: '/ # ', stderr: '', waitingShellPid: 7 }))).toEqual([[1, '/ # ']])
})

test('decodes stdin data and stdin close, and ignores other channels', () => {
  expect(decodeExecStdin(Uint8Array.of(0, 104, 105))).toEqual(Uint8Array.of(104, 105))
  expect(decodeExecStdin(Uint8Array.of(255, 0))).toBe('end')
  expect(decodeExecStdin(Uint8Array.of(4, 123, 125))).toBeUndefined()
})
