# frozen_string_literal: true

module Holdfast
  module Logins
    # Ends a user's logins when the password changes or the account is deleted. That happens just before the commit,
    # so that a failure leaves the password as it was. A deletion goes on, because a missing account admits nobody.
    module AccountChanges
      # Takes part in a transaction of Active Record. A model's `before_commit` would not do: it runs for only one
      # instance of each row, and a later save hides what has changed.
      class BeforeCommit
        def self.add(user, &)
          return yield unless user.class.respond_to?(:connection_pool)

          ending = new(&)
          user.class.connection_pool.with_connection { |connection| connection.add_transaction_record(ending) }
        end

        # Rails does not document what a transaction calls, so this compares it with what a model answers.
        def self.verify(model, adapter)
          missing = public_instance_methods(false).reject { |name| model.method_defined?(name) }
          missing << :add_transaction_record unless adapter.method_defined?(:add_transaction_record)
          return if missing.empty?

          raise ConfigurationError, "Holdfast cannot join the transactions of Rails #{Rails.version}, which lack " \
                                    "#{missing.to_sentence}. Upgrade the gem holdfast-logins."
        end

        def initialize(&action)
          @action = action
        end

        def before_committed!
          @action&.call
          @action = nil
        end

        # A save within another `before_commit` callback comes too late for this one.
        def committed!(**) = before_committed!
        def trigger_transactional_callbacks? = false
        def rolledback!(**) = nil
      end

      # Follows the models of hand-made logins.
      module SecurePassword
        def has_secure_password(attribute = :password, **) # rubocop:disable Naming/PredicateName
          super.tap { AccountChanges.follow(self, :password_digest) if attribute.to_sym == :password }
        end
      end

      class << self
        def follow(model, column)
          return unless model.respond_to?(:after_update)

          model.after_update { AccountChanges.password_changed(self) if try(:"saved_change_to_#{column}?") }
          model.around_destroy { |user, destroy| AccountChanges.deleting(user, &destroy) }
        end

        # A request of this very user keeps its device.
        def password_changed(user)
          ids = ids_of(user).uniq { |scope, _| scope.kind }
          BeforeCommit.add(user) do
            ids.each do |scope, id|
              next Guards.of(Middleware.env).devices(scope, id).end_others('password-change') if Middleware.env

              Logins.settings.scopes_like(scope).each { |one| one.records.end_all(id, 'password-change') }
            end
          end
        end

        # The IDs come first, because the application's function may read what is deleted with the account.
        def deleting(user)
          ids = user.new_record? ? {} : ids_of(user)
          yield
          return unless user.destroyed?

          BeforeCommit.add(user) do
            ids.each do |scope, id|
              guard_of(scope)&.account_deleted(id)
              scope.records.end_all(id, 'account-deleted')
            rescue StandardError => e
              Rails.logger.error("Holdfast could not end the logins of the deleted #{scope.name} #{id}, " \
                                 "which stay listed until they expire: #{e.message}")
            end
          end
        end

        private

        def ids_of(user) = Logins.settings.scopes_of(user).to_h { |scope| [scope, scope.id_of(user)] }
        def guard_of(scope) = Middleware.env && Guard.of(Middleware.env, scope.name)
      end

      def devise(*)
        super.tap { AccountChanges.follow(self, :encrypted_password) }
      end
    end
  end
end
