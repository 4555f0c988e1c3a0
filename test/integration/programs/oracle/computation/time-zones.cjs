const TEXTS = [
  '2025-03-09', '2025-3-9', '1', '2025-03-09T02:30', '2025-11-02 01:30:00.5', '2025-03-09T02:30+05:30', '2025-03-09T02:30:00Z',
  'March 9, 2025 3:04 PM', 'March 9, 2025 3:04 PM -0300', '9 Mar 2025 10:00 EST', '9 Mar 2025 (UTC)', '1850-06-01T12:00', 'never', '',
]

console.log(Date.name, Date.length, new Date().constructor === Date, new (class extends Date {})(0).getTime())
for (const zone of ['UTC', 'America/New_York', 'Asia/Kathmandu', 'Australia/Lord_Howe']) {
  process.env.TZ = zone
  console.log(new Intl.DateTimeFormat().resolvedOptions().timeZone, TEXTS.map(Date.parse).join())
  // The first two are skipped and repeated in New York.
  for (const fields of [[2025, 2, 9, 2, 30], [2025, 10, 2, 1, 30], [2025, 2, 9, 12], [99, 11, 31, 23], [Number.NaN, 0]]) {
    const date = new Date(...fields)
    console.log(date, String(date), date.toTimeString(), date.toLocaleString(), date.getTimezoneOffset())
    console.log(date.getYear(), date.getMonth(), date.getDate(), date.getDay(), date.getHours(), date.getMinutes())
    console.log(date.setHours(24, 5), date.setMonth(6), date.setFullYear(2020), date.setYear(98))
  }
}
