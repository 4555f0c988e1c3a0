import fs from 'node:fs'

fs.writeSync(1, 'first\n')
console.log('second')
fs.write(1, 'third\n', 'utf8', (error, count) => {
  fs.writeSync(1, Buffer.from(`${error} ${count}\n`))
  process.exitCode = 3
})
