Promise.resolve().then(() => {
  console.log('promise')
  process.nextTick(() => console.log('tick from a promise'))
  queueMicrotask(() => console.log('microtask from a promise'))
})
process.nextTick((value) => {
  console.log('tick', value)
  process.nextTick(() => console.log('nested tick'))
}, 1)
console.log('main', require.main === module)
