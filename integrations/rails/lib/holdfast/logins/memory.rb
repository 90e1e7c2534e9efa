# frozen_string_literal: true

require 'monitor'
require 'set'

module Holdfast
  module Logins
    # The stand-in for `Server` in tests and development. It admits every login that it has not ended itself, so that
    # test helpers work and a restart logs nobody out.
    class Memory
      Entry = Struct.new(:user, :created_ms, :used_ms, :ends_ms, :state, :record, :addresses)
      ADDRESSES_MAX = 3
      TRANSITION_KEY = /login:t\h{31}\z/
      IMPERSONATION_KEY = /login:i\h{31}\z/

      def initialize
        @entries = {}
        @ended = Set.new
        # The keys that their own browsers have ended or renamed.
        @left = Set.new
        @markers = Set.new
        @monitor = Monitor.new
      end

      def create(records)
        records.each { |record| requiring(record.callers.to_a) { @entries[record.key] = entry(record.user, record) } }
      end

      def check(checks)
        @monitor.synchronize do
          checks.map do |key, user, ttl_ms, address|
            next false unless admit(key, user)

            promote(key) unless ttl_ms
            @entries[key].then { |one| one.addresses = ([address] | one.addresses).first(ADDRESSES_MAX) } if address
            true
          end
        end
      end

      def delete(key, _reason = nil)
        @monitor.synchronize { remove(key).tap { |existed| @left << key if existed || IMPERSONATION_KEY.match?(key) } }
      end

      def abandon(chain)
        keys = chain.map(&:first).reverse
        @monitor.synchronize { keys.take_while { |key| !@left.include?(key) }.each { |key| remove(key) } }
      end

      def delete_user(user, prefix, reason) = end_others(user, [prefix], [], [], reason)

      def devices(user, prefixes, callers)
        @monitor.synchronize do
          rows(user, prefixes, callers).map do |row|
            key, one = row.last
            [key[-32..], nil, one.state, callers.assoc(key) ? 1 : 0, row.size, one.created_ms, one.used_ms, '',
             one.record&.agent.to_s, one.record&.address.to_s, one.addresses]
          end
        end
      end

      def end_device(user, id, prefixes, callers)
        requiring(callers) do
          found = rows(user, prefixes, callers).select { |row| row.any? { |key, _| key[-32..] == id } }
          found.flatten(1).count { |key, _| remove(key) }
        end
      end

      def end_others(user, prefixes, callers, renames, _reason)
        requiring(callers) do
          count = (entries(user, *prefixes).keys - callers.map(&:first)).count { |key| remove(key) }
          renames.each do |key, new_key|
            @entries[new_key] = @entries[key] || entry(user)
            delete(key)
          end
          count
        end
      end

      def set?(key) = @markers.include?(key)
      def set(key) = @markers.add(key)

      private

      def now_ms = Time.now.to_r * 1000

      def remove(key)
        @entries.delete(key)
        TRANSITION_KEY.match?(key) || !@ended.add?(key).nil?
      end

      def entry(user, record = nil)
        ends_ms = now_ms + (record&.lifetime_ms || Float::INFINITY)
        Entry.new(user, now_ms, now_ms, ends_ms, record&.state, record, [*record&.address.presence])
      end

      def entries(user, *prefixes)
        @entries.select { |key, one| one.user == user && key.start_with?(*prefixes) && one.ends_ms > now_ms }
      end

      # The pairs of a key and an entry that make up each device, all oldest first.
      def rows(user, prefixes, callers)
        groups = entries(user, *prefixes).group_by do |key, one|
          one.state && !callers.assoc(key) ? [one.state, one.record.value] : key
        end
        groups.values.sort_by.with_index { |row, index| [row.last.last.created_ms, index] }
      end

      def requiring(callers)
        @monitor.synchronize do
          callers.all? { |key, user| admit(key, user) } ? yield : raise(NotLoggedInError, 'This login has ended.')
        end
      end

      # Makes a pending login a device. Its limit evicts the older pending logins, and then the least recently used.
      def promote(key)
        own = @entries[key]
        return unless own&.state == 'pending'

        all = entries(own.user, own.record.limit_prefix)
        older = all.take_while { |other, _| other != key }.select { |_, one| one.state == 'pending' }
        ranked = older + all.reject { |_, one| one.state }.sort_by { |_, one| one.used_ms }
        ranked.reverse.drop(own.record.limit - 1).each { |(other, _)| remove(other) } if own.record.limit
        own.state = nil
      end

      def admit(key, user)
        return true if TRANSITION_KEY.match?(key)
        return false if @ended.include?(key)

        one = @entries[key] ||= entry(user)
        one.used_ms = now_ms
        one.user == user && one.ends_ms > now_ms
      end
    end
  end
end
