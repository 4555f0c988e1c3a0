let rounds = 0
process.exitCode = 2
process.on('beforeExit', (code) => {
  console.log('beforeExit', code)
  if (++rounds < 3) setTimeout(() => console.log('revived'), 1)
})
process.on('exit', (code) => console.log('exit', code))
