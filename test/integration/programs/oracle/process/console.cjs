class Order {
  items = new Map([['a', { deep: { deeper: { deepest: 1 } } }]])
}
console.log('%s has %d%% %j', 'it', 5, { a: 1 }, new Order(), [new Date(0), Buffer.from('hi'), 1n, Symbol('s')])
console.group('group')
console.log('two\nlines', Promise.resolve(1))
console.groupEnd()
console.count()
process.stdout.write(Buffer.from('bytes\n'))
