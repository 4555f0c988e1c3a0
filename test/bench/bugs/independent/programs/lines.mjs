/** Calls `handle` for each complete line. */
export function onLines(stream, handle) {
  let rest = ''
  stream.setEncoding('utf8').on('data', (data) => {
    const lines = (rest + data).split('\n')
    rest = lines.pop()
    for (const line of lines) if (!stream.destroyed) handle(line)
  })
}
