- property: both copies exist
  reason: The controller is being rewritten.
