/** The ways in which a command of the shell ends early, besides `UnsupportedScriptError`. */

/** The text is not a script, or not one of the shell that reads it. */
export class ShellSyntaxError extends Error {
  override name = 'ShellSyntaxError'
}

/** An error that ends a shell unless it is interactive, such as a failed expansion. */
export class FatalShellError extends Error {
  override name = 'FatalShellError'
}

/** A command wrote to a pipe that nobody reads any more, for which Linux sends SIGPIPE. */
export class BrokenPipeError extends Error {
  override name = 'BrokenPipeError'
}
export const SIGPIPE_EXIT_CODE = 141

/** A command needs all of its input, but the pipe still has a writer. The command is invoked again later. */
export class InputPendingError extends Error {
  override name = 'InputPendingError'
}

/** A tool is given an argument that the real one rejects too. The tool fails, and the script goes on. */
export class InvalidArgumentError extends Error {
  override name = 'InvalidArgumentError'
}

/** A command has given up after a failed write, and has said so. The script goes on with `status`. */
export class WriteFailedError extends Error {
  override name = 'WriteFailedError'
  readonly status: number

  constructor(status: number) {
    super('a write has failed')
    this.status = status
  }
}
