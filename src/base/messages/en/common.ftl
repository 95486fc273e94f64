### Parts that many messages use.

list-and = {" "}and{" "}
list = { $items }
labelled = { $label }: { $text }
span-days = { $days ->
        [one] 1 day
       *[other] { $days } days
    }
hidden-from-visitors = [log in to see]
