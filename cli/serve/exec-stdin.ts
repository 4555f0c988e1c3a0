/**
 * Handles stdin for exec and attach. A shell receives its input line by line; any other command starts when its input
 * is complete.
 */

import { CTRL_C } from '#machines/container/shell/shell'
import type {
  PodExecOptions,
  TerminalInput as ShellInput,
} from '#machines/control-plane/kube-apiserver/pod-subresources/exec-location'
import type { PodExecResult } from '#protocol/api'
import type { ExecConnection } from './exec-connection.ts'
import { type TerminalInput, TerminalLineDiscipline } from './line-discipline.ts'
import { StdinBuffer } from './stdin-buffer.ts'

/** Runs a command in a container. Resolves to undefined if the API server is unreachable. */
export type ExecCommandRunner = (options: PodExecOptions) => Promise<PodExecResult | undefined>

export async function execWithStdin(
  client: ExecConnection,
  options: PodExecOptions,
  run: ExecCommandRunner,
): Promise<void> {
  if (options.tty)
    return new TerminalSession(client, options, run, (result) =>
      sendResult(client, result && { ...result, stdout: toCrlf(result.stdout) }),
    ).start()
  if (SHELL_WITHOUT_SCRIPT.test(options.command.join(' '))) return pipeToShell(client, options, run)
  const stdin = new StdinBuffer(client)
  while (await stdin.waitForInput(client.canCloseStdin ? undefined : INPUT_PAUSE_MS));
  if (!stdin.hasOverflowed) sendResult(client, await run({ ...options, input: stdin.take() }))
}

/** Forwards terminal input to the container's main process, whose output reaches the client through its log. */
export const attachTerminal = (client: ExecConnection, options: PodExecOptions, run: ExecCommandRunner): void =>
  new TerminalSession(client, options, run, () => undefined).attach(MAIN_PROCESS_PID)
const MAIN_PROCESS_PID = 1

const MAX_TYPEAHEAD_LINES = 10_000
const SHELL_WITHOUT_SCRIPT = /^(\S*\/)?(ba|a|da)?sh( -[eilsux]+)*$/
/** If a client cannot signal the end of its input, a pause of this much real time counts as the end. */
const INPUT_PAUSE_MS = 1_000

/** Runs each complete part of a script as it arrives. */
async function pipeToShell(client: ExecConnection, options: PodExecOptions, run: ExecCommandRunner): Promise<void> {
  const stdin = new StdinBuffer(client)
  let result = await run(options)
  while (result?.waitingShellPid !== undefined) {
    const pid = result.waitingShellPid
    client.send(result)
    result = await run({ ...options, typed: { pid, text: await readScriptPart(stdin) } })
  }
  sendResult(client, result)
}

/**
 * Forwards piped input to a shell that is the container's main process.
 *
 * @param stdinOnce The container's field of that name. Without it, the shell outlives the end of the input.
 */
export async function pipeToMainProcess(
  stdin: StdinBuffer,
  options: PodExecOptions,
  run: ExecCommandRunner,
  stdinOnce: boolean,
): Promise<void> {
  const send = (text: string | undefined) => run({ ...options, typed: { pid: MAIN_PROCESS_PID, text } })
  // Empty input is answered once a shell is reading, so the end of the input cannot stop any other program.
  let result = await send('')
  if (result?.waitingShellPid === undefined) {
    // No shell is reading. The container reports an assumption if it has to discard input.
    const text = await readScriptPart(stdin)
    if (text !== undefined) await send(text)
  }
  while (result?.waitingShellPid !== undefined) {
    const text = await readScriptPart(stdin)
    if (text === undefined && !stdinOnce) return
    result = await send(text)
  }
}

/** Resolves to the next lines of a script, or to undefined at the end of the input. */
async function readScriptPart(stdin: StdinBuffer): Promise<string | undefined> {
  while (!stdin.text.endsWith('\n') && (await stdin.waitForInput(undefined)));
  return stdin.take() || undefined
}

/** Sends container output to an attached client, and closes the connection if the container has stopped. */
export const sendAttachOutput = (
  client: ExecConnection,
  { tty }: PodExecOptions,
  stdout: string,
  isRunning: boolean,
): void =>
  sendResult(client, {
    stdout: tty ? toCrlf(stdout) : stdout,
    stderr: '',
    ...(isRunning ? { waitingShellPid: MAIN_PROCESS_PID } : {}),
  })

/** Sends command output to the client, and closes the connection unless a shell is waiting for input. */
function sendResult(client: ExecConnection, result: PodExecResult | undefined): void {
  if (result !== undefined) client.send(result)
  if (result?.waitingShellPid === undefined) client.close()
}

class TerminalSession {
  private readonly client: ExecConnection
  private readonly options: PodExecOptions
  private readonly run: ExecCommandRunner
  private readonly onResult: (result: PodExecResult | undefined) => void
  private readonly lineDiscipline = new TerminalLineDiscipline()
  private shellPid: number | undefined
  private isBusy = true
  /** Input that was entered while the shell was busy. */
  private readonly typeahead: TerminalInput[] = []

  constructor(
    client: ExecConnection,
    options: PodExecOptions,
    run: ExecCommandRunner,
    onResult: (result: PodExecResult | undefined) => void,
  ) {
    this.client = client
    this.options = options
    this.run = run
    this.onResult = onResult
  }

  async start(): Promise<void> {
    this.client.onClose(() => this.sendInput({ text: undefined }))
    this.client.onStdin((input) => this.handleStdin(input))
    this.handleResult(await this.run(this.options))
  }

  /** Attaches to a running shell, which outlives the client's connection. */
  attach(shellPid: number): void {
    this.shellPid = shellPid
    this.isBusy = false
    this.client.onStdin((input) => this.handleStdin(input))
  }

  private handleStdin(input: Uint8Array | 'end'): void {
    const { echoed, inputs } =
      input === 'end'
        ? { echoed: '', inputs: ['end' as const] }
        : this.lineDiscipline.processKeys(Buffer.from(input).toString())
    if (echoed !== '') this.echo(echoed)
    for (const entry of inputs)
      if (entry === 'interrupt' && this.isBusy) void this.sendInput({ text: undefined, interrupts: true })
      else if (this.typeahead.length < MAX_TYPEAHEAD_LINES) this.typeahead.push(entry)
      else return this.client.close(`more than ${MAX_TYPEAHEAD_LINES} lines are waiting for the shell`)
    this.sendNextInput()
  }

  private sendNextInput(): void {
    const [next] = this.typeahead
    if (this.isBusy || next === undefined) return
    this.isBusy = true
    this.typeahead.shift()
    const text = next === 'end' ? undefined : next === 'interrupt' ? CTRL_C : next.line
    void this.sendInput({ text }).then((result) => this.handleResult(result))
  }

  private async sendInput(input: Omit<ShellInput, 'pid'>): Promise<PodExecResult | undefined> {
    return this.shellPid === undefined
      ? undefined
      : this.run({ ...this.options, typed: { ...input, pid: this.shellPid } })
  }

  private handleResult(result: PodExecResult | undefined): void {
    this.isBusy = false
    this.shellPid = result?.waitingShellPid
    this.onResult(result)
    this.sendNextInput()
  }

  private echo(text: string): void {
    this.client.send({ stdout: text, stderr: '', waitingShellPid: 0 })
  }
}

/** A terminal in raw mode needs a carriage return with each line feed. */
const toCrlf = (text: string): string => text.replaceAll('\n', '\r\n')
