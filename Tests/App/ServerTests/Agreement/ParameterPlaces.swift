/// Parameters without a type in every kind of place, and a value for each type that PostgreSQL gives them.
enum ParameterPlaces {
    static let preparation = [
        "SET TimeZone = 'UTC'",
        """
        CREATE TABLE t (id int PRIMARY KEY, s smallint, b bigint, n numeric(10, 2), o numeric, f float8, r real, v varchar(10), c char(3), x text, d date, ts timestamp,
          tz timestamptz, i interval, j jsonb, js json, a int[], ta text[], va varchar(5)[], u uuid, bo bool, by bytea)
        """,
        """
        INSERT INTO t VALUES (1, 1, 1, 1.5, 1.5, 1.5, 1.5, 'v', 'c', 'x', '2020-01-01', '2020-01-01', '2020-01-01', '1 day', '{"a": 1}', '{"a": 1}', '{1,2}', '{a}', '{a}',
          'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', true, 'ab')
        """,
        "CREATE FUNCTION f(a int, b date) RETURNS text LANGUAGE sql AS 'SELECT a::text || b::text'",
    ]

    /// By pg_type's numbers.
    static let values: [UInt32: String] = [
        16: "t", 17: "ab", 20: "1", 21: "1", 23: "1", 25: "1", 114: #"{"a":1}"#, 3802: #"{"a":1}"#, 700: "1.5", 701: "1.5", 1700: "1.255", 1042: "c", 1043: "v",
        1082: "2020-01-01", 1114: "2020-01-01", 1184: "2020-01-01", 1186: "1 day", 2950: "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", 1007: "{1}", 1009: "{a}", 1015: "{a}",
        1231: "{1.5}", 1182: "{2020-01-01}",
    ]

    static let statements = """
        select * from t where id=$1 and s=$2 and b=$3 and n=$4 and o=$5 and f=$6 and r=$7 and v=$8 and c=$9 and x=$10 and d=$11 and ts=$12 and tz=$13
        select id from t where i=$1 and j=$2 and a=$3 and u=$4 and bo=$5 and by=$6
        select id from t where id=any($1) and v=any($2) and n<>all($3) and d=any($4)
        select id from t where $1=any(a) and $2=any(ta)
        select id from t where id in ($1,$2) and v in ($3,$4) and c in ($5,$6)
        select id from t where d between $1 and $2 and n between $3 and $4
        select id from t where (id,x) > ($1,$2)
        select id from t where (id,x) in (($1,$2),($3,$4))
        select id from t where x like $1 or v ilike $2 or x ~ $3
        select id from t where x like '%'||$1||'%'
        select id from t limit $1 offset $2
        select id+$1, s+$2, b*$3, n*$4, o/$5, f-$6, r*$7 from t
        select tz+$1, ts-$2::interval, d+$3::int, i*$4, i/$5 from t
        select j->$1, j->>$2, j#>$3, j@>$4, j?$5, j||$6, j-$7, j?|$8 from t
        select js->$1, js#>>$2 from t
        select a||$1, a@>$2, a&&$3, array_append(a,$4), array_position(a,$5), array_remove(ta,$6), a[$7], a[$8:$9] from t
        select coalesce(v,$1), coalesce($2,n), greatest(d,$3), least($4,id), nullif(v,$5), nullif(id,$6) from t
        select case when $1 then $2 else id end, case id when $3 then v else $4 end, case when bo then $5 end from t
        select lower($1), length($2), substr(x,$3,$4), left(x,$5), round(n,$6), round($7), abs($8), power($9,$10), lpad(x,$11,$12), split_part(x,$13,$14) from t
        select date_trunc('day',$1::timestamptz), to_char(tz,$2), to_timestamp($3), make_date($4,$5,$6), age(ts,$7), tz at time zone 'UTC' > $8 from t
        select date_bin($1,ts,$2), make_interval(days=>$3) from t
        select * from generate_series(1,$1)
        select * from generate_series($1::date,$2,$3)
        select * from unnest($1::int[], $2::text[]) u(a,b) where a=$3 and b=$4
        select * from jsonb_each($1) where key=$2
        select * from jsonb_array_elements_text('["1"]') e where e.value=$1
        select * from jsonb_to_record($1) as r(a int) where a=$2
        select count(*), sum(id) filter (where id>$1) from t group by x having count(*)>=$2 and sum(n)>$3 and avg(id)>$4
        select lag(id,$1,$2) over (order by id rows between $3 preceding and current row), ntile($4) over () from t
        select string_agg(x,$1) from t
        select id from t union select $1
        select $1 union all select d from t
        select * from (values ($1,$2),(1,date '2020-01-01')) v
        with recursive r(n) as (select 1 union all select n+$1 from r where n<$2) select * from r
        with q as (select id,v from t) select * from q where id=$1 and v=$2
        select (select max(b) from t where id=$1) > $2, $3 in (select d from t), exists(select from t where id=$4)
        select f($1,$2)
        select $1::int, $2::numeric(5,1), $3::varchar(2), $4::jsonb, $5::text[], $6::char(2), cast($7 as timestamptz), $8::json, $9::uuid
        select $1::int is null or id=$1 from t
        select not $1, $2 and bo, $3 is true from t
        select id is distinct from $1, x is not distinct from $2 from t
        select * from t t1 join t t2 using (id) where id=$1 and t1.v=$2
        select id, v, c from t where id=$1 for update
        insert into t(id,s,b,n,o,f,v,c,x,d,ts,tz,i,j,js,a,ta,va,u,bo,by) values ($1+1,$2,$3,$4,$5,$6,$7,$8,$9,$10,$11,$12,$13,$14,$15,$16,$17,$18,$19,$20,$21) \
        returning id,v,c,n,o,v||'x',c::varchar,coalesce(v,'a'),id+1
        insert into t(id,v) select $1+1,$2 returning id
        insert into t(id,v) values ($1,$2) on conflict(id) do update set n=t.n*$3, d=excluded.d+$4::int, j=t.j||$5 where t.tz<=$6 returning n,d,j
        update t set n=n*$1, tz=tz+$2, a=a||$3, j=jsonb_set(j,$4,$5), v=coalesce($6,v) where id=$7 returning n,tz,a,j,v
        delete from t using t u where t.id=u.id and u.d=$1 returning t.id,u.v,u.c
        merge into t using (select $1::int k) s on id=k when matched and d>=$2 then update set n=$3 when not matched then insert (id,v) values (k,$4)
        with d as (delete from t where id=$1 returning *) select id,v from d where d=$2
        select f(b=>$1,a=>$2), make_interval(days=>$3), jsonb_set(j,'{b}','1',create_if_missing=>$4) from t
        """.split(separator: "\n").map(String.init)
}
