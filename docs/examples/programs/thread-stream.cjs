/** Replaces `thread-stream`, which runs pino's transports in a thread. Every line goes to the container's log as JSON. */
const { Writable } = require('node:stream')

module.exports = class ThreadStream extends Writable {
  _write(line, _encoding, done) {
    process.stdout.write(line)
    done()
  }

  /** At exit, pino blocks for an open stream, to give its thread time. */
  get closed() {
    return true
  }
}
