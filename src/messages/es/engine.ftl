### Defectos del motor: acompañantes, programas, archivos de estado, DRBD y la salud de la máquina.

condition-name-invalid = `{ $name }` no sirve como nombre de una condición; use de 1 a 64 bytes sin
    espacios, como `uplink`
condition-too-many = ya hay { $conditions_max } condiciones; use una de ellas
