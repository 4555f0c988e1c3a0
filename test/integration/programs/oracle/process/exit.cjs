process.on('exit', (code) => {
  console.log('exit', code)
  process.exitCode = 4
})
process.nextTick(() => console.log('never'))
try {
  process.exit(3)
} finally {
  console.log('never')
}
