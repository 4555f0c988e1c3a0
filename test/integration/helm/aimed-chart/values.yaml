v: one
extra: true
