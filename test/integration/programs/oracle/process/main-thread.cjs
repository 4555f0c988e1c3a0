const fs = require('node:fs')
const { isMainThread, parentPort, threadId, workerData } = require('node:worker_threads')

console.log(isMainThread, parentPort, threadId, workerData, require('node:cluster').isPrimary, process.send)
console.log(require.main === module, process.argv[1] === __filename, process.execArgv, process.listenerCount('exit'))
process.title = 'api'
process.env.COUNT = 1
process.umask('027')
console.log(process.title, [process.env.COUNT], process.umask(), process.kill(process.pid, 0))

process.chdir(process.env.DATA)
fs.writeFileSync('file', 'text')
console.log(fs.readFileSync(`${process.env.DATA}/file`, 'utf8'))
for (const path of ['file', 'absent']) {
  try {
    process.chdir(path)
  } catch ({ code, syscall }) {
    console.log(code, syscall)
  }
}

for (const byte of Buffer.from('é\n')) process.stdout.write(Buffer.of(byte))
process.stdout.destroy()
process.stdin.on('end', () => console.log('the output is still open')).resume()
