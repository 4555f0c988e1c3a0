const date = new Date(2024, 1, 29, 13, 5)
console.log(date, String(date), date.getHours(), date.getDay(), date.getTimezoneOffset(), date.toLocaleString('en-US'))
console.log(new Date('2024-02-29T13:05'), new Date('2024-02-29'), new Date('Feb 29 2024'), new Date('2024-02-29T13:05+02:00'))
console.log(structuredClone(date) instanceof Date, typeof Date(), String(new Date('never')), new Date(date))
