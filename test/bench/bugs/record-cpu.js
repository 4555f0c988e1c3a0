/** Preloaded into `orrery test`. It ends stderr with the CPU time of all threads: until the first failure, and in all. */
import { isMainThread } from 'node:worker_threads'

function readCpuSeconds() {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

if (isMainThread) {
  let firstFailureSeconds
  const write = process.stderr.write.bind(process.stderr)
  process.stderr.write = (text, ...rest) => {
    if (String(text).includes(': found a failure: ')) firstFailureSeconds ??= readCpuSeconds()
    return write(text, ...rest)
  }
  process.on('exit', () => write(`\n${JSON.stringify({ firstFailureSeconds, totalSeconds: readCpuSeconds() })}`))
}
