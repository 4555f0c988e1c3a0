import { testAgainstBusyBox, testNotSimulated } from '#test/support/busybox'

testAgainstBusyBox(['true -x', 'false', 'echo a > f; cat f missing'])
testNotSimulated(['grep -P a'])
