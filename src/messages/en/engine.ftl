### Defects of the engine: companions, programs, state files, DRBD and the health of the machine.

condition-name-invalid = `{ $name }` is not a valid condition name; use 1 to 64 bytes without blanks, such
    as `uplink`
condition-too-many = there are { $conditions_max } conditions already; use one of them
